package dev.mure.it.cluster;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ProcessImages;

/**
 * Additional images for the process runtime. Most require Perl.
 * <ul>
 * <li>{@code counting:1}: logs 1, 2, 3 … until it is stopped;
 * <li>{@code talking:1}: logs 300 KB per second;
 * <li>{@code shouting:1}: reads to the end of input on TCP port {@code PORT}, then echoes it in upper case;
 * <li>{@code serving:1}, {@code serving:2}: serve HTTP on port {@code PORT}, delay {@code /long} by a second, and
 *     finish requests in flight before they exit;
 * <li>{@code abrupt:1}: the same, but exits without finishing requests;
 * <li>{@code fast:1}: serves HTTP on port {@code PORT_80} as fast as HAProxy can, and endless responses on
 *     {@code PORT_81};
 * <li>{@code echoing:1}: echoes each datagram on port {@code PORT} in upper case.
 * </ul>
 */
public final class TestImages {

    private static final String COUNTING =
            "exec 2>/dev/null; i=0; while true; do i=$((i+1)); echo $i; sleep 0.02; done";

    private static final String TALKING = """
            exec perl -e '$| = 1; while (1) { print "x" x 99, "\\n" for 1 .. 300; select undef, undef, undef, 0.1 }'
            """;

    private static final String SHOUTING = """
            exec perl -MIO::Socket::INET -e '
                $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Listen => 9, ReuseAddr => 1) or die $!;
                while ($c = $s->accept) { local $/; $all = <$c>; print $c uc $all; close $c }'
            """;

    private static final String ECHOING = """
            exec perl -MIO::Socket::INET -e '
                $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Proto => "udp") or die $!;
                while (defined $s->recv($said, 65536)) { $s->send(uc $said) }'
            """;

    private static final String FAST = """
            perl -MIO::Socket::INET -e '
                $SIG{CHLD} = "IGNORE";
                $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT_81}", Listen => 99, ReuseAddr => 1) or die $!;
                $block = "x" x (1 << 18);
                while ($c = $s->accept) {
                    next if fork;
                    <$c>;
                    syswrite $c, "HTTP/1.1 200 OK\r\nContent-Length: 1000000000000\r\n\r\n";
                    1 while syswrite $c, $block;
                    exit
                }' &
            cat > "$MURE_TASK_DIR/config" <<END
            global
              ${PAGE:+tune.bufsize 65536}
            defaults
              mode http
              timeout client 60s
              timeout connect 60s
              timeout server 60s
            frontend web
              bind 127.0.0.1:$PORT_80
              ${PAGE:+http-request return status 200 content-type text/html file $PAGE if { hdr(accept-encoding) -m found \\} }
              http-request return status 200 content-type text/plain string hello
            END
            exec haproxy -db -f "$MURE_TASK_DIR/config"
            """;

    private static final String SERVING = """
            exec perl -MIO::Socket::INET -MIO::Select -MErrno -MTime::HiRes=time,sleep -e '
                $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Listen => 99, ReuseAddr => 1) or die $!;
                $s->blocking(0);
                $calls = IO::Select->new($s);
                $SIG{TERM} = sub { $end = 1; kill TERM => @workers };
                for (1 .. 16) {
                    if ($worker = fork) { push @workers, $worker; next }
                    @workers = ();
                    until ($end) {
                        $calls->can_read(1) or next;
                        $c = $s->accept or next;
                        $c->blocking(1);
                        $wanted = <$c>;
                        while (<$c>) { last if /^\\r?$/ }
                        $until = time + ($wanted =~ /long/ ? 1 : 0);
                        sleep $left while ($left = $until - time) > 0;
                        print $c "HTTP/1.1 200 OK\\r\\nConnection: close\\r\\n\\r\\n$ENV{MURE_TASK_SLOT}\\n";
                        close $c
                    }
                    exit
                }
                1 while wait > 0 || $!{EINTR}'
            """;

    private static final String ABRUPT = SERVING.replace("@workers = ()", "$SIG{TERM} = \"DEFAULT\"");

    private TestImages() {}

    public static void addTo(ClusterHarness cluster) {
        ProcessImages images = cluster.images();
        images.add("counting:1", COUNTING);
        images.add("talking:1", TALKING);
        images.add("shouting:1", SHOUTING);
        images.add("echoing:1", ECHOING);
        images.add("fast:1", FAST);
        images.add("serving:1", SERVING);
        images.add("serving:2", SERVING);
        images.add("abrupt:1", ABRUPT);
    }
}

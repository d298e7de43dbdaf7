package dev.mure.agent.network;

import java.io.IOException;
import java.util.List;

/**
 * A cable from this machine to itself. What goes through it arrives a second time: the kernel can send a packet elsewhere only when it arrives, and by
 * then the machine's own firewall has not been asked yet.
 */
final class HairpinLink {

    /** Where packets arrive again. */
    static final String DEVICE = "mure-ports";

    private static final String ENTRANCE = "mure-ports-out";

    /** The kernel looks where packets come from only if an interface has an address. Nobody asks this one. */
    private static final String ADDRESS = "127.73.73.1";

    /** Statement of a rule that sends a packet through it as well. */
    static final String SEND = "dup to " + ADDRESS + " device \"" + ENTRANCE + "\"";

    /** Both ends have one hardware address, so that neither has to be asked for it. */
    private static final String SCRIPT = """
            set -e
            cd /proc/sys/net/ipv4/conf
            [ -e %1$s ] || ip link add %1$s type veth peer name %2$s
            for end in %1$s %2$s; do
              ip link set $end address 02:00:00:00:73:73 arp off addrgenmode none up
            done
            ip addr replace %3$s/32 dev %1$s
            echo 2 > %1$s/rp_filter
            echo 1 > %1$s/forwarding
            """.formatted(DEVICE, ENTRANCE, ADDRESS);

    private final CommandRunner commands;
    private boolean made;

    HairpinLink(CommandRunner commands) {
        this.commands = commands;
    }

    void make() throws IOException, InterruptedException {
        if (!made) {
            String _ = commands.run(SCRIPT, List.of("sh"));
            made = true;
        }
    }

    void remove() throws IOException, InterruptedException {
        made = false;
        if (commands.run("ip", "-br", "link").lines().anyMatch(line -> line.startsWith(DEVICE + "@"))) {
            String _ = commands.run("ip", "link", "del", DEVICE);
        }
    }
}

package dev.mure.agent.traffic.connections;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.unix.Errors;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Opens outgoing connections, and works around the exhaustion of ephemeral ports. When this side closes a connection
 * first, its port stays in TIME_WAIT for a minute, and the kernel runs out after about 28,000 ports. But it allows an
 * explicit bind to a port in TIME_WAIT: the peer can distinguish the two connections by their TCP timestamps.
 */
public final class SourcePorts {

    private static final Path RANGE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");
    private static final String USUAL_RANGE = "32768 60999";

    /**
     * The kernel does not auto-assign a port that is bound explicitly here, so most of the range is left to other
     * processes.
     */
    private static final int NAMED_ONE_IN = 8;

    private static final int TRIES = 10;

    /**
     * The time for which explicit ports are used after an exhaustion, because each failed search for a port takes the
     * kernel a millisecond.
     */
    private static final Duration SCARCE = Duration.ofSeconds(5);

    /** EADDRNOTAVAIL (no port is left), for which Netty has no name. */
    private static final String NONE_LEFT = "error(-99)";

    public static final SourcePorts OF_THIS_MACHINE = new SourcePorts(range());

    private final int first;
    private final int count;
    private final AtomicInteger turn = new AtomicInteger();
    private volatile Optional<Long> scarceSince = Optional.empty();

    private SourcePorts(String range) {
        String[] ends = range.strip().split("\\s+", -1);
        int all = Integer.parseInt(ends[1]) - Integer.parseInt(ends[0]) + 1;
        count = Math.max(1, all / NAMED_ONE_IN);
        first = Integer.parseInt(ends[1]) - count + 1;
    }

    private static String range() {
        try (BufferedReader file = Files.newBufferedReader(RANGE)) { // The kernel returns the content only on the first read.
            return Objects.requireNonNullElse(file.readLine(), USUAL_RANGE);
        } catch (IOException e) {
            return USUAL_RANGE;
        }
    }

    /** Connects to the destination, from the bootstrap's local address if it has one. */
    public void connect(Bootstrap socket, InetSocketAddress to, Consumer<ChannelFuture> then) {
        // Otherwise the port could not be bound explicitly while it is in TIME_WAIT.
        socket.option(ChannelOption.SO_REUSEADDR, true);
        Optional<InetAddress> from = Optional.ofNullable((InetSocketAddress) socket.config().localAddress())
                .map(InetSocketAddress::getAddress);
        if (scarceSince.filter(since -> System.nanoTime() - since < SCARCE.toNanos()).isPresent()) {
            fromNamedPort(socket, from, to, then, TRIES);
            return;
        }
        var _ = socket.connect(to).addListener((ChannelFuture connected) -> {
            if (connected.isSuccess() || !isAboutPorts(connected.cause())) {
                then.accept(connected);
            } else {
                scarceSince = Optional.of(System.nanoTime());
                fromNamedPort(socket, from, to, then, TRIES);
            }
        });
    }

    private void fromNamedPort(Bootstrap socket, Optional<InetAddress> from, InetSocketAddress to,
            Consumer<ChannelFuture> then, int tries) {
        int port = first + Math.floorMod(turn.getAndIncrement(), count);
        var _ = socket.localAddress(from.map(address -> new InetSocketAddress(address, port))
                .orElseGet(() -> new InetSocketAddress(port)))
                .connect(to)
                .addListener((ChannelFuture connected) -> {
                    if (connected.isSuccess() || tries == 1 || !isAboutPorts(connected.cause())) {
                        then.accept(connected);
                    } else {
                        fromNamedPort(socket, from, to, then, tries - 1);
                    }
                });
    }

    private static boolean isAboutPorts(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof BindException || cause instanceof Errors.NativeIoException
                        || String.valueOf(cause.getMessage()).contains(NONE_LEFT));
    }
}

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

    private static final Path RANGE_FILE = Path.of("/proc/sys/net/ipv4/ip_local_port_range");
    private static final String DEFAULT_RANGE = "32768 60999";

    /**
     * The kernel does not auto-assign a port that is bound explicitly here, so most of the range is left to other
     * processes.
     */
    private static final int EXPLICIT_RANGE_DIVISOR = 8;

    private static final int MAX_ATTEMPTS = 10;

    /**
     * The time for which explicit ports are used after an exhaustion, because each failed search for a port takes the
     * kernel a millisecond.
     */
    private static final Duration EXHAUSTION_PERIOD = Duration.ofSeconds(5);

    /** EADDRNOTAVAIL (no port is left), for which Netty has no name. */
    private static final String EADDRNOTAVAIL_MESSAGE = "error(-99)";

    public static final SourcePorts SYSTEM = new SourcePorts(readRange());

    private final int firstPort;
    private final int portCount;
    private final AtomicInteger nextOffset = new AtomicInteger();
    private volatile Optional<Long> exhaustedAtNanos = Optional.empty();

    private SourcePorts(String range) {
        String[] bounds = range.strip().split("\\s+", -1);
        int rangeSize = Integer.parseInt(bounds[1]) - Integer.parseInt(bounds[0]) + 1;
        portCount = Math.max(1, rangeSize / EXPLICIT_RANGE_DIVISOR);
        firstPort = Integer.parseInt(bounds[1]) - portCount + 1;
    }

    private static String readRange() {
        try (BufferedReader file = Files.newBufferedReader(RANGE_FILE)) { // The kernel returns the content only on the first read.
            return Objects.requireNonNullElse(file.readLine(), DEFAULT_RANGE);
        } catch (IOException e) {
            return DEFAULT_RANGE;
        }
    }

    /** Connects to the destination, from the bootstrap's local address if it has one. */
    public void connect(Bootstrap bootstrap, InetSocketAddress destination, Consumer<ChannelFuture> callback) {
        // Otherwise the port could not be bound explicitly while it is in TIME_WAIT.
        bootstrap.option(ChannelOption.SO_REUSEADDR, true);
        Optional<InetAddress> source = Optional.ofNullable((InetSocketAddress) bootstrap.config().localAddress())
                .map(InetSocketAddress::getAddress);
        if (exhaustedAtNanos.filter(since -> System.nanoTime() - since < EXHAUSTION_PERIOD.toNanos()).isPresent()) {
            connectFromExplicitPort(bootstrap, source, destination, callback, MAX_ATTEMPTS);
            return;
        }
        var _ = bootstrap.connect(destination).addListener((ChannelFuture connected) -> {
            if (connected.isSuccess() || !isPortExhaustion(connected.cause())) {
                callback.accept(connected);
            } else {
                exhaustedAtNanos = Optional.of(System.nanoTime());
                connectFromExplicitPort(bootstrap, source, destination, callback, MAX_ATTEMPTS);
            }
        });
    }

    private void connectFromExplicitPort(Bootstrap bootstrap, Optional<InetAddress> source,
            InetSocketAddress destination,
            Consumer<ChannelFuture> callback, int attemptsLeft) {
        int port = firstPort + Math.floorMod(nextOffset.getAndIncrement(), portCount);
        var _ = bootstrap.localAddress(source.map(address -> new InetSocketAddress(address, port))
                .orElseGet(() -> new InetSocketAddress(port)))
                .connect(destination)
                .addListener((ChannelFuture connected) -> {
                    if (connected.isSuccess() || attemptsLeft == 1 || !isPortExhaustion(connected.cause())) {
                        callback.accept(connected);
                    } else {
                        connectFromExplicitPort(bootstrap, source, destination, callback, attemptsLeft - 1);
                    }
                });
    }

    private static boolean isPortExhaustion(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof BindException || cause instanceof Errors.NativeIoException
                        || String.valueOf(cause.getMessage()).contains(EADDRNOTAVAIL_MESSAGE));
    }
}

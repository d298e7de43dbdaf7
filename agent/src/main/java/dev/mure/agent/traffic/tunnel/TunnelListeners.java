package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;
import dev.mure.node.Deadline;
import dev.mure.node.LocalAddress;
import dev.mure.node.NodeAddress;
import dev.mure.node.RestartingLoop;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the tunnel server listening at an address that other agents can reach. Rebinds when the host's address changes,
 * or when the first manager's own address becomes known.
 */
public final class TunnelListeners implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TunnelListeners.class);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);
    /** The maximum wait for this agent's previous port: a closed port is free only after the selector's next select. */
    private static final Duration PORT_RELEASE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration BIND_RETRY_DELAY = Duration.ofMillis(10);

    private final TunnelServer server;
    private final TunnelOptions options;
    private final Supplier<List<String>> managers;
    private final Thread thread =
            Thread.ofVirtual().name("tunnel-listeners").unstarted(new RestartingLoop(this::run, log::error));
    private final CountDownLatch firstAttempt = new CountDownLatch(1);
    // Accessed only by the reconcile thread.
    private Optional<TunnelAddress> currentAddress = Optional.empty();
    private Optional<Channel> listener = Optional.empty();
    private String lastError = "";

    private volatile String address = "";
    private volatile String localAddress = "";
    private volatile int port = TunnelAddress.DEFAULT_PORT;

    /**
     * @param managers supplies the known manager addresses
     */
    public TunnelListeners(TunnelServer server, TunnelOptions options, Supplier<List<String>> managers) {
        this.server = server;
        this.options = options;
        this.managers = managers;
    }

    /**
     * Starts listening. Returns when the first attempt has succeeded or failed, or after the timeout if name resolution
     * hangs.
     */
    public void start(Duration timeout) throws InterruptedException {
        thread.start();
        boolean _ = firstAttempt.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the HOST:PORT for other agents; empty while the server is not listening. */
    public String address() {
        return address;
    }

    /** Returns the HOST:PORT for this agent itself, which may not reach its advertised address behind NAT. */
    public String localAddress() {
        return localAddress;
    }

    /** Returns the port on which the server listens, or last listened. */
    public int port() {
        return port;
    }

    private void run() {
        try {
            while (true) {
                reconcile();
                firstAttempt.countDown();
                Thread.sleep(POLL_INTERVAL);
            }
        } catch (InterruptedException e) {
            listener.ifPresent(ProxyChannels::close);
        }
    }

    private void reconcile() throws InterruptedException {
        Optional<TunnelAddress> desired =
                options.advertisedHost().or(this::detectLocalHost)
                        .map(host -> TunnelAddress.of(options, host, LocalAddress::isLoopback));
        // Keep listening while no address is available: an address that is lost briefly usually comes back.
        if (desired.isPresent() && (listener.isEmpty() || !desired.equals(currentAddress))) {
            boolean samePort = listener.isPresent() && port == desired.get().port();
            closeListener();
            listen(desired.get(), Deadline.after(samePort ? PORT_RELEASE_TIMEOUT : Duration.ZERO));
        }
    }

    private Optional<String> detectLocalHost() {
        List<String> localHosts = new ArrayList<>();
        for (String manager : managers.get()) {
            try {
                localHosts.add(LocalAddress.towards(NodeAddress.parse(manager)
                        .orElseThrow(() -> new IOException("it is not HOST:PORT"))));
            } catch (IOException e) {
                log.debug("No route to {}: {}", manager, e.getMessage());
            }
        }
        return TunnelAddress.choose(localHosts, currentAddress.map(TunnelAddress::advertisedHost),
                LocalAddress::isLoopback);
    }

    private void listen(TunnelAddress desired, Deadline releaseDeadline) throws InterruptedException {
        currentAddress = Optional.of(desired);
        try {
            Channel channel = bind(desired, releaseDeadline);
            listener = Optional.of(channel);
            InetSocketAddress bound = (InetSocketAddress) channel.localAddress();
            port = bound.getPort();
            InetAddress host =
                    bound.getAddress().isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : bound.getAddress();
            localAddress = new NodeAddress(host.getHostAddress(), port).toString();
            address = desired.advertisedAddress(port);
            lastError = "";
            log.info("Advertising tunnel address {} to other agents", address);
        } catch (IOException e) {
            String error = String.valueOf(e.getMessage());
            if (!error.equals(lastError)) {
                log.warn("Cannot listen for connections forwarded by other agents; retrying: {}: {}",
                        new NodeAddress(desired.host(), desired.port()), error);
            }
            lastError = error;
        }
    }

    /**
     * Falls back to an ephemeral port if allowed, because several agents on one host cannot all use the default port.
     */
    private Channel bind(TunnelAddress desired, Deadline releaseDeadline) throws IOException, InterruptedException {
        while (true) {
            try {
                return server.listen(new InetSocketAddress(desired.host(), desired.port()));
            } catch (IOException e) {
                if (!releaseDeadline.isExpired()) {
                    Thread.sleep(BIND_RETRY_DELAY);
                } else if (desired.allowsOtherPort()) {
                    return server.listen(new InetSocketAddress(desired.host(), 0));
                } else {
                    throw e;
                }
            }
        }
    }

    private void closeListener() throws InterruptedException {
        address = "";
        if (listener.isPresent()) {
            listener.get().close().await();
            listener = Optional.empty();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}

package dev.mure.agent.traffic.tunnel;

import dev.mure.agent.traffic.connections.ProxyChannels;

import dev.mure.node.Deadline;
import dev.mure.node.NodeAddress;
import dev.mure.node.LocalAddress;
import io.netty.channel.Channel;
import java.io.IOException;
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

    private static final Duration LOOK = Duration.ofSeconds(2);
    /** The maximum wait for this agent's previous port: a closed port is free only after the selector's next select. */
    private static final Duration RELEASE = Duration.ofSeconds(2);
    private static final Duration SOON = Duration.ofMillis(10);

    private final TunnelServer door;
    private final TunnelOptions said;
    private final Supplier<List<String>> managers;
    private final Thread thread = Thread.ofVirtual().name("traffic-door").unstarted(this::run);
    private final CountDownLatch firstLook = new CountDownLatch(1);
    // Accessed only by the reconcile thread.
    private Optional<TunnelAddress> place = Optional.empty();
    private Optional<Channel> open = Optional.empty();
    private String trouble = "";

    private volatile String address = "";
    private volatile int port = TunnelAddress.USUAL_PORT;

    /**
     * @param managers supplies the known manager addresses
     */
    public TunnelListeners(TunnelServer door, TunnelOptions said, Supplier<List<String>> managers) {
        this.door = door;
        this.said = said;
        this.managers = managers;
    }

    /**
     * Starts listening. Returns when the first attempt has succeeded or failed, or after the timeout if name resolution
     * hangs.
     */
    public void start(Duration timeout) throws InterruptedException {
        thread.start();
        boolean _ = firstLook.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Returns the HOST:PORT for other agents; empty while the server is not listening. */
    public String address() {
        return address;
    }

    /** Returns the port on which the server listens, or last listened. */
    public int port() {
        return port;
    }

    private void run() {
        try {
            while (true) {
                look();
                firstLook.countDown();
                Thread.sleep(LOOK);
            }
        } catch (InterruptedException e) {
            open.ifPresent(ProxyChannels::close);
        }
    }

    private void look() throws InterruptedException {
        Optional<TunnelAddress> wanted =
                said.advertisedHost().or(this::own).map(own -> TunnelAddress.of(said, own, LocalAddress::isLoopback));
        // Keep listening while no address is available: an address that is lost briefly usually comes back.
        if (wanted.isPresent() && (open.isEmpty() || !wanted.equals(place))) {
            boolean wasOurs = open.isPresent() && port == wanted.get().port();
            shut();
            open(wanted.get(), Deadline.in(wasOurs ? RELEASE : Duration.ZERO));
        }
    }

    private Optional<String> own() {
        List<String> found = new ArrayList<>();
        for (String manager : managers.get()) {
            try {
                found.add(LocalAddress.towards(NodeAddress.parse(manager)
                        .orElseThrow(() -> new IOException("it is not HOST:PORT"))));
            } catch (IOException e) {
                log.debug("No way to {}: {}", manager, e.getMessage());
            }
        }
        return TunnelAddress.choose(found, place.map(TunnelAddress::advertisedHost), LocalAddress::isLoopback);
    }

    private void open(TunnelAddress wanted, Deadline released) throws InterruptedException {
        place = Optional.of(wanted);
        try {
            Channel opened = bind(wanted, released);
            open = Optional.of(opened);
            port = ((InetSocketAddress) opened.localAddress()).getPort();
            address = wanted.address(port);
            trouble = "";
            log.info("Other agents find this one at {}", address);
        } catch (IOException e) {
            String now = String.valueOf(e.getMessage());
            if (!now.equals(trouble)) {
                log.warn("Other agents can't pass on connections to tasks of this node, trying on: {}: {}",
                        new NodeAddress(wanted.host(), wanted.port()), now);
            }
            trouble = now;
        }
    }

    /**
     * Falls back to an ephemeral port if allowed, because several agents on one host cannot all use the default port.
     */
    private Channel bind(TunnelAddress wanted, Deadline released) throws IOException, InterruptedException {
        while (true) {
            try {
                return door.open(new InetSocketAddress(wanted.host(), wanted.port()));
            } catch (IOException e) {
                if (!released.isOver()) {
                    Thread.sleep(SOON);
                } else if (wanted.movable()) {
                    return door.open(new InetSocketAddress(wanted.host(), 0));
                } else {
                    throw e;
                }
            }
        }
    }

    private void shut() throws InterruptedException {
        address = "";
        if (open.isPresent()) {
            open.get().close().await();
            open = Optional.empty();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}

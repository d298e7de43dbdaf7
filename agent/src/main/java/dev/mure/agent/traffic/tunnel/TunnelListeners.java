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

/** Keeps the door open where others find it, also when the machine gets another address or the first manager's own address is learned. */
public final class TunnelListeners implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(TunnelListeners.class);

    private static final Duration LOOK = Duration.ofSeconds(2);
    /** A port that was closed is free only when its selector has looked again. */
    private static final Duration RELEASE = Duration.ofSeconds(2);
    private static final Duration SOON = Duration.ofMillis(10);

    private final TunnelServer door;
    private final TunnelOptions said;
    private final Supplier<List<String>> managers;
    private final Thread thread = Thread.ofVirtual().name("traffic-door").unstarted(this::run);
    private final CountDownLatch firstLook = new CountDownLatch(1);
    // Only its thread.
    private Optional<TunnelAddress> place = Optional.empty();
    private Optional<Channel> open = Optional.empty();
    private String trouble = "";

    private volatile String address = "";
    private volatile int port = TunnelAddress.USUAL_PORT;

    /** @param managers their addresses as far as they are known */
    public TunnelListeners(TunnelServer door, TunnelOptions said, Supplier<List<String>> managers) {
        this.door = door;
        this.said = said;
        this.managers = managers;
    }

    /** Returns when the door is open or it is known that it can't be, but does not wait for names that nobody finds. */
    public void start(Duration timeout) throws InterruptedException {
        thread.start();
        boolean _ = firstLook.await(timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** HOST:PORT for other agents; empty while the door is shut. */
    public String address() {
        return address;
    }

    /** On which it listens, or did last. */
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
        // An address that is lost for a moment is most likely the next one too.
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

    /** Several agents of one machine can't all have the usual port. */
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

package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import dev.mure.node.firewall.NftListing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the kernel's rules for published ports. While this node's agent is down, they forward connections to tasks,
 * or hold clients if there is no route. For ports that preserve the client address, they route the tasks' replies back
 * to the agent.
 */
public final class PortRules implements TransparentReturnPath, AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PortRules.class);

    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(20);
    /** Short, because systemd-networkd removes foreign routes and rules when it starts. */
    private static final Duration RESYNC_INTERVAL = Duration.ofSeconds(5);
    /** Longer than clients need to complete a TCP handshake. */
    private static final Duration HANDSHAKE_DELAY = Duration.ofMillis(300);
    /** A pass may wait for an engine that does not respond. */
    private static final Duration LAST_PASS_TIMEOUT = Duration.ofSeconds(3);

    /** The hairpin interface, on which the agent must not listen. */
    public static final String HAIRPIN_INTERFACE = HairpinLink.DEVICE;

    /**
     * Number of the routing table that delivers marked packets locally, and priority of the rule that selects the
     * table.
     */
    private static final String LOCAL_ROUTE_TABLE = "7373";

    private static final List<String> RULE_ARGUMENTS =
            List.of("fwmark", PortFirewall.LOCAL_MARK + "/" + PortFirewall.LOCAL_MARK,
                    "lookup", LOCAL_ROUTE_TABLE);

    private final CommandRunner commands;
    private final MarkRule dockerRule;
    private final HairpinLink hairpin;
    private final String nodeId;
    private final MeshStatus mesh;
    private final Supplier<PortLocator> locator;
    private final boolean supported;
    private final MeshLock lock = MeshLock.of("mure-ports");
    private final ReconcileLoop reconciler;
    private volatile Optional<RouteTable> routes = Optional.empty();
    private volatile Optional<PortFirewall> applied = Optional.empty();
    private long appliedNanos;
    private final AtomicBoolean refreshRequested = new AtomicBoolean();
    private final AtomicInteger repairs = new AtomicInteger();
    /** Why the forwarding rules cannot be installed; empty if they can. Each refresh makes another attempt. */
    private volatile String forwardingError = "";
    private volatile boolean hasForwarded;
    private volatile boolean closing;

    /** Reports the connectivity of the mesh between nodes. */
    @FunctionalInterface
    public interface MeshStatus {

        /** True if this node is connected to the mesh. */
        boolean exists() throws IOException, InterruptedException;
    }

    /**
     * Installs no rules until the first routes arrive.
     *
     * @param mesh queried only once there are routes
     * @param locator queried only once there are routes
     */
    public PortRules(CommandRunner commands, String nodeId, MeshStatus mesh, Supplier<PortLocator> locator) {
        this.commands = commands;
        this.dockerRule = new MarkRule(commands, MarkRule.DOCKER_USER);
        this.hairpin = new HairpinLink(commands);
        this.nodeId = nodeId;
        this.mesh = mesh;
        this.locator = locator;
        this.supported = new NetworkCapabilityProbe(Path.of("/"), commands).canFilter();
        this.reconciler = ReconcileLoop.start("port-rules", RESYNC_INTERVAL, this::reconcile);
    }

    /** Sets the routes from which the rules are derived. Does not block. */
    public void applyRoutes(RouteTable desired) {
        routes = Optional.of(desired);
        reconciler.trigger();
    }

    /** Schedules a reconciliation, because other nodes may have become reachable. */
    public void resync() {
        reconciler.trigger();
    }

    /** Schedules the reinstallation of the rules, because they may have been removed. */
    public void refresh() {
        refreshRequested.set(true);
        reconciler.trigger();
    }

    /** Returns the failure that keeps the rules from being repaired. A kernel that could never forward is no fault. */
    public Optional<String> lastingError() {
        return reconciler.lastingError()
                .or(() -> Optional.of(forwardingError).filter(error -> hasForwarded && !error.isEmpty()));
    }

    @Override
    public boolean isActive() {
        return applied.filter(PortFirewall::returnPath).isPresent();
    }

    /** True if this host can route replies back to the agent. */
    public boolean supportsReturnPath() {
        return supported && commands.isInstalled("ip");
    }

    @Override
    public int repairCount() {
        return repairs.get();
    }

    @Override
    public CompletableFuture<Void> repair() {
        return reconciler.nextPass();
    }

    private void reconcile() throws IOException, InterruptedException {
        if (!supported || routes.isEmpty()) {
            return;
        }
        PortFirewall desired = PortFirewall.of(routes.get(), nodeId, mesh.exists(), commands.isInstalled("ip"),
                locator.get());
        boolean changed = !applied.equals(Optional.of(desired));
        if (!changed && desired.returnPath() && lock.tryAcquire()) {
            ensureReturnPath();
        }
        if (changed && desired.isEmpty()) {
            if (exists() && lock.tryAcquire()) {
                deleteTables();
                lock.close();
            }
            applied = Optional.of(desired);
        } else if (!desired.isEmpty() && (needsRefresh() || changed) && lock.tryAcquire()) {
            if (desired.returnPath()) {
                ensureReturnPath();
            }
            replace(desired);
            applied = Optional.of(desired);
            appliedNanos = System.nanoTime();
        }
    }

    private void replace(PortFirewall desired) throws IOException, InterruptedException {
        if (desired.forwards().isEmpty()) {
            install(desired);
            forwardingError = "";
            return;
        }
        try {
            hairpin.ensure();
            dockerRule.ensure();
            install(desired);
            hasForwarded = true;
            forwardingError = "";
        } catch (IOException e) {
            install(desired.withoutForwards()); // If this fails too, forwarding was not the cause.
            if (forwardingError.isEmpty()) {
                forwardingError = String.valueOf(e.getMessage());
                log.warn("Clients of published ports will wait while no agent runs here: {}", e.getMessage());
            }
            log.debug("Kernel forwarding to tasks is unavailable", e);
        }
    }

    private void install(PortFirewall rules) throws IOException, InterruptedException {
        run(rules.render() + TableStamp.next().addTo("inet", PortFirewall.TABLE));
    }

    private void run(String rules) throws IOException, InterruptedException {
        String _ = commands.run(rules, List.of("nft", "-f", "-"));
    }

    /**
     * True if the rules are due to be reinstalled: the entries that hold clients expire, and other programs may have
     * changed the tables or the hairpin link.
     */
    private boolean needsRefresh() {
        return refreshRequested.getAndSet(false) || closing
                || System.nanoTime() - appliedNanos >= REFRESH_INTERVAL.toNanos();
    }

    /** True if the table exists, even if an earlier agent created it. */
    private boolean exists() throws IOException, InterruptedException {
        return NftListing.read(commands::run, "list", "tables", "inet").hasTable(PortFirewall.TABLE);
    }

    private void deleteTables() throws IOException, InterruptedException {
        run(PortFirewall.DELETE_TABLES);
        if (commands.isInstalled("ip")) {
            hairpin.remove();
        }
    }

    private void ensureReturnPath() throws IOException, InterruptedException {
        boolean routeWasMissing = addReturnRoute();
        boolean ruleWasMissing = !hasReturnRule();
        if (ruleWasMissing) {
            String _ = runIpRule("add");
        }
        if (routeWasMissing || ruleWasMissing) {
            int _ = repairs.incrementAndGet();
        }
    }

    /** Adds the local route; returns true if it was missing. */
    private boolean addReturnRoute() throws IOException, InterruptedException {
        try {
            String _ = commands.run("ip", "route", "add", "local", "default", "dev", "lo", "table", LOCAL_ROUTE_TABLE);
            return true;
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("File exists")) {
                return false;
            }
            throw e;
        }
    }

    private boolean hasReturnRule() throws IOException, InterruptedException {
        return !commands.run("ip", "rule", "show", "priority", LOCAL_ROUTE_TABLE).isBlank();
    }

    private String runIpRule(String action) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("ip", "rule", action, "priority", LOCAL_ROUTE_TABLE));
        command.addAll(RULE_ARGUMENTS);
        return commands.run("", command);
    }

    /** Closes the listeners of published ports. */
    @FunctionalInterface
    public interface ListenerCloser {
        void run() throws InterruptedException;
    }

    /**
     * Closes the listeners without losing connections. New connections are first diverted past the agent, because
     * closing a listener resets those that have not been accepted yet.
     */
    public void closePorts(ListenerCloser closer) throws InterruptedException {
        runLastPass();
        boolean bypassed = tryChange(PortFirewall.BYPASS_LISTENERS);
        try {
            if (bypassed) {
                Thread.sleep(HANDSHAKE_DELAY);
            }
            closer.run();
        } finally {
            // Other processes may listen on these ports later.
            if (bypassed) {
                boolean _ = tryChange(PortFirewall.RESTORE_LISTENERS);
            }
        }
    }

    /** Brings the rules up to date, because they stay in effect until the next agent has its routes. */
    public void runLastPass() throws InterruptedException {
        if (closing) {
            return; // It has run, or the node has left and its rules are gone.
        }
        closing = true;
        try {
            reconciler.nextPass().get(LAST_PASS_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            log.warn("The rules for published ports may be outdated while no agent runs here");
        } finally {
            reconciler.close();
        }
    }

    private boolean tryChange(String script) throws InterruptedException {
        if (applied.filter(rules -> !rules.isEmpty()).isEmpty()) {
            return false;
        }
        try {
            run(script);
            return true;
        } catch (IOException e) {
            log.debug("The rules for published ports were removed externally", e);
            return false;
        }
    }

    /** Removes all rules from the host, after the node has left the swarm. */
    public void leave() throws InterruptedException {
        reconciler.close();
        closing = true;
        try {
            if (supported && lock.tryAcquire()) {
                if (exists()) {
                    deleteTables();
                }
                dockerRule.remove();
                if (commands.isInstalled("ip") && hasReturnRule()) {
                    String _ = runIpRule("del");
                    String _ = commands.run("ip", "route", "flush", "table", LOCAL_ROUTE_TABLE);
                }
                lock.remove();
            }
        } catch (IOException e) {
            log.warn("Cannot remove the rules for published ports: {}", e.getMessage(), e);
        }
    }

    /** Leaves the rules in place. */
    @Override
    public void close() {
        reconciler.close();
        try {
            lock.close();
        } catch (IOException e) {
            log.debug("Cannot release the lock", e);
        }
    }
}

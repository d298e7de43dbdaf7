package dev.mure.agent.network;

import dev.mure.agent.routes.RouteTable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

    private static final Duration PERIOD = Duration.ofSeconds(20);
    /** Short, because systemd-networkd removes foreign routes and rules when it starts. */
    private static final Duration ANSWERS_PERIOD = Duration.ofSeconds(5);
    /** Longer than clients need to complete a TCP handshake. */
    private static final Duration HANDSHAKE = Duration.ofMillis(300);

    /** The hairpin interface, on which the agent must not listen. */
    public static final String LOOP_INTERFACE = HairpinLink.DEVICE;

    /**
     * Number of the routing table that delivers marked packets locally, and priority of the rule that selects the
     * table.
     */
    private static final String LOCAL_ROUTES = "7373";

    private static final List<String> MARKED = List.of("fwmark", PortFirewall.OWN_MARK + "/" + PortFirewall.OWN_MARK,
            "lookup", LOCAL_ROUTES);

    private final CommandRunner commands;
    private final MarkRule dockerRule;
    private final HairpinLink loop;
    private final String nodeId;
    private final Mesh mesh;
    private final Supplier<PortLocator> places;
    private final boolean possible;
    private final MeshLock lock = MeshLock.of("mure-ports");
    private final ReconcileLoop rounds;
    private volatile Optional<RouteTable> routes = Optional.empty();
    private volatile Optional<PortFirewall> made = Optional.empty();
    private long madeAt;
    private final AtomicInteger mended = new AtomicInteger();
    /** False if the kernel lacks a feature that forwarding requires. */
    private boolean canLead = true;

    /** Reports the connectivity of the mesh between nodes. */
    @FunctionalInterface
    public interface Mesh {

        /** True if this node is connected to the mesh. */
        boolean isThere() throws IOException, InterruptedException;
    }

    /**
     * Installs no rules until the first routes arrive.
     *
     * @param mesh queried only once there are routes
     * @param locator queried only once there are routes
     */
    public PortRules(CommandRunner commands, String nodeId, Mesh mesh, Supplier<PortLocator> places) {
        this.commands = commands;
        this.dockerRule = new MarkRule(commands, MarkRule.DOCKER);
        this.loop = new HairpinLink(commands);
        this.nodeId = nodeId;
        this.mesh = mesh;
        this.places = places;
        this.possible = new NetworkCapabilityProbe(Path.of("/"), commands).canFilter();
        this.rounds = ReconcileLoop.start("port-rules", ANSWERS_PERIOD, this::make);
    }

    /** Sets the routes from which the rules are derived. Does not block. */
    public void follow(RouteTable now) {
        routes = Optional.of(now);
        rounds.soon();
    }

    /** Schedules a reconciliation, because other nodes may have become reachable. */
    public void lookAgain() {
        rounds.soon();
    }

    @Override
    public boolean comeBack() {
        return made.filter(PortFirewall::answers).isPresent();
    }

    /** True if this host can route replies back to the agent. */
    public boolean canBringAnswers() {
        return possible && commands.has("ip");
    }

    @Override
    public int mended() {
        return mended.get();
    }

    @Override
    public CompletableFuture<Void> look() {
        return rounds.next();
    }

    private void make() throws IOException, InterruptedException {
        if (!possible || routes.isEmpty()) {
            return;
        }
        PortFirewall now = PortFirewall.of(routes.get(), nodeId, mesh.isThere(), commands.has("ip"),
                places.get());
        boolean changed = !made.equals(Optional.of(now));
        if (!changed && now.answers() && lock.take()) {
            routeAnswers();
        }
        if (changed && now.isNothing()) {
            if (isThere() && lock.take()) {
                delete();
                lock.close();
            }
            made = Optional.of(now);
        } else if (!now.isNothing() && (changed || isOld()) && lock.take()) {
            if (now.answers()) {
                routeAnswers();
            }
            replace(now);
            made = Optional.of(now);
            madeAt = System.nanoTime();
        }
    }

    private void replace(PortFirewall now) throws IOException, InterruptedException {
        if (!canLead || now.ways().isEmpty()) {
            run(now.withoutWays().text());
            return;
        }
        try {
            loop.make();
            dockerRule.have();
            run(now.text());
        } catch (IOException e) {
            run(now.withoutWays().text()); // If this fails too, forwarding was not the cause.
            canLead = false;
            log.warn("Clients of published ports will wait while no agent runs here: {}", e.getMessage());
            log.debug("The kernel can't bring them to tasks", e);
        }
    }

    private void run(String rules) throws IOException, InterruptedException {
        String _ = commands.run(rules, List.of("nft", "-f", "-"));
    }

    /**
     * True if the rules are due to be reinstalled: the entries that hold clients expire, and a firewall reload flushes
     * all tables.
     */
    private boolean isOld() {
        return System.nanoTime() - madeAt >= PERIOD.toNanos();
    }

    /** True if the table exists, even if an earlier agent created it. */
    private boolean isThere() throws IOException, InterruptedException {
        return commands.run("nft", "list", "tables", "inet").lines()
                .anyMatch(("table inet " + PortFirewall.TABLE)::equals);
    }

    private void delete() throws IOException, InterruptedException {
        run(PortFirewall.NO_TABLES);
        if (commands.has("ip")) {
            loop.remove();
        }
    }

    private void routeAnswers() throws IOException, InterruptedException {
        boolean routeMissed = addAnswerRoute();
        boolean ruleMissed = !isAnswerRuleThere();
        if (ruleMissed) {
            String _ = rule("add");
        }
        if (routeMissed || ruleMissed) {
            int _ = mended.incrementAndGet();
        }
    }

    /** Adds the local route; returns true if it was missing. */
    private boolean addAnswerRoute() throws IOException, InterruptedException {
        try {
            String _ = commands.run("ip", "route", "add", "local", "default", "dev", "lo", "table", LOCAL_ROUTES);
            return true;
        } catch (IOException e) {
            if (String.valueOf(e.getMessage()).contains("File exists")) {
                return false;
            }
            throw e;
        }
    }

    private boolean isAnswerRuleThere() throws IOException, InterruptedException {
        return !commands.run("ip", "rule", "show", "priority", LOCAL_ROUTES).isBlank();
    }

    private String rule(String action) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("ip", "rule", action, "priority", LOCAL_ROUTES));
        command.addAll(MARKED);
        return commands.run("", command);
    }

    /** Closes the listeners of published ports. */
    @FunctionalInterface
    public interface Closing {
        void run() throws InterruptedException;
    }

    /**
     * Closes the listeners without losing connections. New connections are first diverted past the agent, because
     * closing a listener resets those that have not been accepted yet.
     */
    public void closePorts(Closing listeners) throws InterruptedException {
        rounds.close();
        boolean past = change(PortFirewall.PAST_LISTENERS);
        try {
            if (past) {
                Thread.sleep(HANDSHAKE);
            }
            listeners.run();
        } finally {
            // Other processes may listen on these ports later.
            if (past) {
                boolean _ = change(PortFirewall.BEHIND_LISTENERS);
            }
        }
    }

    private boolean change(String text) throws InterruptedException {
        if (made.filter(rules -> !rules.isNothing()).isEmpty()) {
            return false;
        }
        try {
            run(text);
            return true;
        } catch (IOException e) {
            log.debug("Somebody has removed the rules for published ports", e);
            return false;
        }
    }

    /** Removes all rules from the host, after the node has left the swarm. */
    public void leave() throws InterruptedException {
        rounds.close();
        try {
            if (possible && lock.take()) {
                if (isThere()) {
                    delete();
                }
                dockerRule.remove();
                if (commands.has("ip") && isAnswerRuleThere()) {
                    String _ = rule("del");
                    String _ = commands.run("ip", "route", "flush", "table", LOCAL_ROUTES);
                }
                lock.remove();
            }
        } catch (IOException e) {
            log.warn("Rules for published ports are left on this machine: {}", e.getMessage(), e);
        }
    }

    /** Leaves the rules in place. */
    @Override
    public void close() {
        rounds.close();
        try {
            lock.close();
        } catch (IOException e) {
            log.debug("Not closed", e);
        }
    }
}

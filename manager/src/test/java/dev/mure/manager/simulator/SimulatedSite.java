package dev.mure.manager.simulator;

import dev.mure.manager.operations.stack.StackDecisions;
import dev.mure.manager.planning.judging.FailingRevisions;
import dev.mure.manager.planning.judging.Judges;
import dev.mure.manager.planning.judging.Ruling;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.StackRollout;
import dev.mure.v1.TaskState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedCollection;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Simulates a shop's visitors, and the leader's tasks that read their requests or advance the stack. A request succeeds
 * if the task's build works, the database runs, and it accepts the task's password.
 */
final class SimulatedSite {

    static final String STACK = "shop";
    static final String WEB = "shop_web";
    static final String MIGRATE = "shop_migrate";
    static final String DB = "shop_db";
    static final String SECRET = "db_password";

    private static final long TICK_MILLIS = 500;
    private static final long MONITOR_MILLIS = 15_000;
    private static final long MINUTE_MILLIS = 60_000;

    /** What a user knows about a revision of the web service. */
    record Release(String build, String password) {}

    /** A request that reached a task. */
    record Request(long atMillis, long revision, Release release, boolean failed) {}

    private final Simulation simulation;
    private final Set<String> brokenBuilds = new HashSet<>();
    private final Deque<Request> lastTenMinutes = new ArrayDeque<>();
    private final Map<Long, RequestCounts.Builder> totals = new TreeMap<>();
    private final Set<Release> served = new HashSet<>();
    private String acceptedPassword = "";
    private double requestsPerSecond;
    private double dueRequests;
    private long lastSuccessMillis;
    private long databaseDownMillis;
    private Optional<String> databaseTask = Optional.empty();
    private Optional<SimulatedLeader> judgingLeader = Optional.empty();
    private Judges judges = new Judges();
    private String databaseNode = "";
    private long dataVersion;
    private Consumer<Request> observer = _ -> {};
    private long reconciledIndex;
    /** The state from which the next two fields are derived. Most ticks find it unchanged. */
    private long seenIndex;
    private boolean judging;
    private List<RouteTarget> targets = List.of();

    /** @param fatalPasswords true if a client of the database crashes at its start unless it has the right password */
    SimulatedSite(Simulation simulation, boolean fatalPasswords) {
        simulation.setProgram(spec -> start(spec.getContainer(), fatalPasswords));
        this.simulation = simulation;
        simulation.timeline().after(TICK_MILLIS, this::tick);

    }

    private boolean start(ContainerSpec container, boolean fatalPasswords) {
        if (container.getMountsCount() > 0) {
            // The database upgrades its data, and cannot read that of a newer version.
            dataVersion = Math.max(dataVersion, tag(container.getImage()));
            return dataVersion == tag(container.getImage());
        }
        return !fatalPasswords || password(simulation.log().state(), container).equals(acceptedPassword);
    }

    static long tag(String image) {
        return Long.parseLong(image.substring(image.indexOf(':') + 1));
    }

    void addBrokenBuild(String build) {
        brokenBuilds.add(build);
    }

    boolean isBroken(String build) {
        return brokenBuilds.contains(build);
    }

    String acceptedPassword() {
        return acceptedPassword;
    }

    void acceptPassword(String password) {
        acceptedPassword = password;
    }

    boolean works(Release release) {
        return !isBroken(release.build()) && release.password().equals(acceptedPassword);
    }

    /** True if a visitor ever got a good response from the release. */
    boolean hasServed(Release release) {
        return served.contains(release);
    }

    void setObserver(Consumer<Request> next) {
        observer = next;
    }

    void setRequestsPerSecond(double rate) {
        requestsPerSecond = rate;
    }

    SequencedCollection<Request> lastTenMinutes() {
        return lastTenMinutes;
    }

    /** Returns the last time at which the database did not run. */
    long databaseDownMillis() {
        return databaseDownMillis;
    }

    /** True if no visitor has been served for half a minute. */
    boolean isDown() {
        return simulation.timeline().now() - lastSuccessMillis > MINUTE_MILLIS / 2;
    }

    static Release release(ClusterState state, Revision revision) {
        ContainerSpec container = revision.getTask().getContainer();
        return new Release(container.getImage(), password(state, container));
    }

    private static String password(ClusterState state, ContainerSpec container) {
        return state.object(container.getSecrets(0).getSecretId()).orElseThrow().getSecret().getData().toStringUtf8();
    }

    static long databaseVersion(ClusterState state) {
        return tag(state.serviceByName(DB).flatMap(state::currentRevision).orElseThrow().getTask().getContainer()
                .getImage());
    }

    static StackRollout deployment(ClusterState state) {
        return stack(state).getRollout();
    }

    static Stack stack(ClusterState state) {
        return state.objectNamed(NamedObject.KindCase.STACK, STACK).orElse(NamedObject.getDefaultInstance()).getStack();
    }

    static Optional<Release> currentRelease(ClusterState state) {
        return state.serviceByName(WEB).flatMap(state::currentRevision).map(revision -> release(state, revision));
    }

    private void tick() {
        simulation.timeline().after(TICK_MILLIS, this::tick);
        ClusterState state = simulation.log().state();
        long now = simulation.timeline().now();
        if (seenIndex != state.index()) {
            seenIndex = state.index();
            judging = !Judges.serviceIds(state).isEmpty();
            targets = state.serviceByName(WEB).flatMap(web -> ServiceRoutes.of(state, web.getId()))
                    .map(Route::getTargetsList).orElse(List.of());
        }
        checkDatabase(state);
        for (dueRequests += requestsPerSecond * TICK_MILLIS / 1_000; dueRequests >= 1; dueRequests--) {
            state.serviceByName(WEB).ifPresent(web -> sendRequest(state, web, now));
        }
        while (!lastTenMinutes.isEmpty() && lastTenMinutes.peek().atMillis() < now - 10 * MINUTE_MILLIS) {
            lastTenMinutes.remove();
        }
        simulation.withLeader(leader -> runLeaderTasks(leader, state));
    }

    private void checkDatabase(ClusterState state) {
        Optional<String> running = runningDatabase(state);
        // A restart may be over between two checks.
        if (running.isEmpty() || !running.equals(databaseTask)) {
            databaseDownMillis = simulation.timeline().now();
        }
        databaseTask = running;
        running.flatMap(state::task).ifPresent(task -> databaseNode = task.getNodeId());
    }

    String databaseNode() {
        return databaseNode;
    }

    /** Returns the id of the task in whose container the database runs. */
    Optional<String> runningDatabase(ClusterState state) {
        String id = state.serviceByName(DB).map(Service::getId).orElse("");
        return simulation.agents().stream().flatMap(agent -> agent.containers().stream())
                .filter(container -> container.task.getServiceId().equals(id)
                        && container.state == TaskState.TASK_STATE_RUNNING)
                .map(container -> container.task.getId()).findFirst();
    }

    /** A request that finds no task counts for no revision. */
    private void sendRequest(ClusterState state, Service web, long now) {
        if (targets.isEmpty()) {
            return;
        }
        long revision = targets.get(simulation.random().nextInt(targets.size())).getRevision();
        Release release = release(state, state.revision(web.getId(), revision).orElseThrow());
        Request request = new Request(now, revision, release, !works(release) || databaseDownMillis == now);
        lastTenMinutes.add(request);
        observer.accept(request);
        add(totals.computeIfAbsent(revision, _ -> RequestCounts.newBuilder()), request);
        if (!request.failed()) {
            lastSuccessMillis = now;
            served.add(release);
        }
    }

    private static void add(RequestCounts.Builder counts, Request request) {
        counts.setRequests(counts.getRequests() + 1).setErrors(counts.getErrors() + (request.failed() ? 1 : 0));
    }

    private void runLeaderTasks(SimulatedLeader leader, ClusterState state) {
        if (!judgingLeader.equals(Optional.of(leader)) || !judging) {
            judgingLeader = Optional.of(leader);
            judges = new Judges();
        }
        long clock = simulation.log().clock();
        if (judging && judges.isDue(state, clock)) {
            for (Ruling ruling : judges.observe(state, Map.of("node", count(state)), clock)) {
                leader.decide((pending, _) -> ruling.mutations(pending));
            }
        }
        if (simulation.timeline().now() % MONITOR_MILLIS == 0) {
            leader.decide((pending, now) -> FailingRevisions.update(pending, List.of(count(state)), now));
        }
        if (reconciledIndex == leader.pending().index() && !StackDecisions.isAnyInProgress(leader.pending())) {
            return; // An idle stack has no timers.
        }
        List<Mutation> steps = StackDecisions.reconcileNext(leader.pending(), simulation.ids(), leader.clock());
        reconciledIndex = steps.isEmpty() ? leader.pending().index() : 0;
        if (!steps.isEmpty()) {
            leader.decideForUser((_, _) -> steps);
        }
    }

    private RequestsCounted count(ClusterState state) {
        Map<Long, RevisionRequests.Builder> counters = new TreeMap<>();
        totals.forEach((revision, total) -> counters.put(revision, RevisionRequests.newBuilder()
                .setServiceId(state.serviceByName(WEB).orElseThrow().getId()).setRevision(revision)
                .setTotal(total).setJudged(total).setLastTenMinutes(RequestCounts.getDefaultInstance())));
        for (Request request : lastTenMinutes) {
            RevisionRequests.Builder counter = Objects.requireNonNull(counters.get(request.revision()));
            add(counter.getLastTenMinutesBuilder(), request);
            if (request.atMillis() > simulation.timeline().now() - MINUTE_MILLIS) {
                add(counter.getLastMinuteBuilder(), request);
            }
        }
        RequestsCounted.Builder response = RequestsCounted.newBuilder();
        counters.values().forEach(response::addRevisions);
        return response.build();
    }
}

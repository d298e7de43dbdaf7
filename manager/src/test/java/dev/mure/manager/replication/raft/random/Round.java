package dev.mure.manager.replication.raft.random;

import com.google.common.base.Throwables;
import dev.mure.manager.replication.raft.random.Operator.Mode;
import dev.mure.manager.replication.raft.random.Violations.Violation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;

/** Creates a cluster, disturbs it for a number of elections, heals it, and requires that its members converge. */
final class Round {

    /** @param converged false after a violation that ends the round, or if the cluster was too slow to judge */
    record Result(long seed, int elections, int fullDisks, boolean converged, List<Violation> violations) {}

    private interface Task {
        void run() throws Exception;
    }

    /** Fresh clusters vary the members' timeouts and the dead member, and keep a trace short. */
    private static final int MAX_ELECTIONS = 100;
    private static final Duration WRITE_INTERVAL = Scale.ELECTION_TIMEOUT.dividedBy(4);
    private static final Duration CHECK_INTERVAL = Scale.ELECTION_TIMEOUT.dividedBy(4);
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(1);

    private final long seed;
    private final RoundTrace trace = new RoundTrace();
    private final Faults faults = new Faults(trace);
    private final MemberDisks disks = new MemberDisks();
    private final Violations violations;
    private final RaftInvariants invariants;
    private final Cluster cluster;
    private final Nemesis nemesis;
    private final Operator operator;
    private final ProgressWatch progress;
    private volatile boolean writing = true;
    private volatile boolean checking = true;

    /** @param elections counts the elections of all rounds */
    Round(long seed, Path directory, AtomicInteger elections) {
        this.seed = seed;
        Dice dice = new Dice(seed);
        violations = new Violations(trace, elections::get);
        invariants = new RaftInvariants(violations, elections::incrementAndGet);
        cluster = new Cluster(directory, disks, idPrefix(), dice.split(), faults, invariants, violations, trace);
        nemesis = new Nemesis(cluster, faults, dice.split(), trace, task -> start("nemesis", task::run));
        operator = new Operator(cluster, faults, dice.split(), violations, trace);
        progress = new ProgressWatch(cluster, violations, trace);
    }

    /** Returns the start of the members' ids, which tells their log lines from those of a concurrent round. */
    String idPrefix() {
        return "r" + seed % 1000 + "n";
    }

    RoundTrace trace() {
        return trace;
    }

    /** Runs the round. Stops disturbing the cluster early once {@code isEnough} is true. */
    Result run(BooleanSupplier isEnough) throws InterruptedException {
        Thread writer = start("writer", this::write);
        Thread checker = start("checker", this::check);
        CompletableFuture<Boolean> created = new CompletableFuture<>();
        Thread operating = start("operator", () -> {
            operator.createCluster();
            created.complete(true);
            operator.run();
        });
        boolean converged = false;
        try {
            converged = progress.await("the cluster's creation", created::isDone) && disturb(isEnough)
                    && converge(operating);
        } catch (RuntimeException e) {
            violations.report(Rule.NO_EXCEPTION, Throwables.getStackTraceAsString(e));
        } finally {
            try (disks) {
                shutDown(List.of(writer, checker, operating));
            }
        }
        return new Result(seed, invariants.state().elections(), cluster.fullDisks(), converged, violations.all());
    }

    private boolean disturb(BooleanSupplier isEnough) throws InterruptedException {
        while (invariants.state().elections() < MAX_ELECTIONS && !isEnough.getAsBoolean()) {
            operator.setMode(Mode.ACTIVE);
            if (!nemesis.provokeElection() || violations.haveEndedRound()) {
                // Heals at once, because the next election would hide that the cluster is stuck.
                operator.setMode(Mode.PAUSED);
                if (!healAndAwaitWrite()) {
                    return false;
                }
            }
        }
        return true;
    }

    private boolean converge(Thread operating) throws InterruptedException {
        operator.setMode(Mode.FINISHING);
        if (!healAndAwaitWrite()) {
            return false;
        }
        // Further writes would look like progress, although a member or a membership change is stuck.
        writing = false;
        return progress.await("the operator's last action", () -> !operating.isAlive())
                && progress.await("all members to apply the same entries",
                        () -> cluster.running().stream().map(Member::appliedIndex).distinct().count() == 1);
    }

    private boolean healAndAwaitWrite() throws InterruptedException {
        faults.heal();
        CompletableFuture<Boolean> confirmed = faults.next(Event.WriteConfirmed.class::isInstance, Duration.ofHours(1));
        try {
            return progress.await("a write", confirmed::isDone);
        } finally {
            confirmed.complete(false);
        }
    }

    private void shutDown(List<Thread> threads) throws InterruptedException {
        writing = false;
        checking = false;
        operator.setMode(Mode.ABORTED);
        faults.heal();
        Thread closer = start("closer", () -> {
            for (Thread thread : threads) {
                thread.join();
            }
            cluster.close();
        });
        if (!closer.join(SHUTDOWN_TIMEOUT)) {
            violations.report(Rule.PROGRESS, "the members did not stop within " + SHUTDOWN_TIMEOUT);
            trace.addThreadDump();
        }
    }

    private void write() throws InterruptedException {
        Workload workload = new Workload(cluster, faults, invariants.state());
        while (writing) {
            workload.writeToLeaders();
            Thread.sleep(WRITE_INTERVAL);
        }
    }

    private void check() throws InterruptedException {
        while (checking) {
            cluster.checkMembers();
            Thread.sleep(CHECK_INTERVAL);
        }
    }

    private Thread start(String name, Task task) {
        return Thread.ofPlatform().name("round-" + seed + "-" + name).daemon().start(() -> {
            try {
                task.run();
            } catch (Exception | LinkageError e) {
                violations.report(Rule.NO_EXCEPTION, name + ": " + Throwables.getStackTraceAsString(e));
            }
        });
    }
}

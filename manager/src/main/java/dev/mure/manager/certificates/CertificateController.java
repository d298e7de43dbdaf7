package dev.mure.manager.certificates;

import dev.mure.manager.certificates.CertificateStore.StepAbortedException;
import dev.mure.manager.certificates.acme.AcmeEndpoint;
import dev.mure.manager.planning.certificates.CertificateSchedule;
import dev.mure.manager.planning.certificates.CertificateStep;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.RouteAcks;
import dev.mure.manager.state.spec.DomainPorts;
import dev.mure.manager.state.store.ClusterState;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leader-only loop that performs the steps of the {@link CertificateSchedule}. Steps that wait for other hosts run on
 * their own threads, at most one per name. All progress is in the state, so any leader can continue.
 */
public final class CertificateController extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(CertificateController.class);

    private static final int MAX_REMOTE_STEPS = 4;
    /** The longest time for which {@link LeaderTask.IdleWait} blocks. */
    private static final Duration MAX_IDLE_WAIT = Duration.ofMinutes(1);
    /** Delay after a step that ended without a result in the state, and so without a backoff. */
    private static final Duration ABORTED_STEP_DELAY = Duration.ofSeconds(10);

    private final Supplier<ClusterState> state;
    private final IdleWait idleWait;
    private final CertificateStore store;
    private final CertificateStepRunner runner;
    private final ExecutorService remoteThreads =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("certificate-step-", 1).factory());
    /** The names that have a remote step in progress. */
    private final Set<String> busy = ConcurrentHashMap.newKeySet();

    /**
     * Creates the controller; {@link #start} starts it.
     *
     * @param state supplies the locally applied state
     * @param random must be cryptographically secure
     * @param period the poll interval
     */
    public CertificateController(long term, Decisions decisions, Supplier<ClusterState> state, RouteAcks acks,
            RandomGenerator random, Duration period, IdleWait idleWait) {
        super("certificates-" + term, period);
        this.state = state;
        this.idleWait = idleWait;
        this.store = new CertificateStore(decisions, InstantSource.system());
        this.runner = new CertificateStepRunner(store, new LocalSteps(store, random),
                new AcmeSteps(store, new AcmeAccounts(store, AcmeEndpoint::of), new RouteBarrier(state, acks),
                        new DomainProbe(DomainPorts.HTTP)::run, random));
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState snapshot = state.get();
        Instant now = store.now();
        List<CertificateStep> steps = new CertificateSchedule(snapshot, now).steps();
        if (steps.isEmpty() || !steps.getFirst().isDue(now.plus(MAX_IDLE_WAIT))) {
            idleWait.awaitNewerThan(snapshot);
            return;
        }
        // Orders in progress come first, so that many new names do not let their challenges go stale.
        List<CertificateStep> due = steps.stream().filter(step -> step.isDue(now) && !busy.contains(step.name()))
                .sorted(Comparator.comparing(step -> step.action() != CertificateStep.Action.CONTINUE_ORDER)).toList();
        for (CertificateStep step : due) {
            if (!step.action().isRemote()) {
                perform(step);
            } else if (busy.size() < MAX_REMOTE_STEPS) {
                startRemote(step);
            }
        }
    }

    private void startRemote(CertificateStep step) throws InterruptedException {
        busy.add(step.name());
        try {
            remoteThreads.execute(() -> {
                try {
                    perform(step);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                } finally {
                    busy.remove(step.name());
                }
            });
        } catch (RejectedExecutionException e) {
            throw new InterruptedException("the term has ended");
        }
    }

    private void perform(CertificateStep step) throws InterruptedException {
        try {
            runner.perform(step);
            return;
        } catch (StepAbortedException e) {
            log.debug("Certificate step aborted; will retry: name {}, {}", step.name(), e.getMessage());
        } catch (RuntimeException e) {
            log.error("Certificate step failed; will retry: name {}, step {}", step.name(), step.action(), e);
        }
        Thread.sleep(ABORTED_STEP_DELAY);
    }

    @Override
    protected void onClose() {
        store.close();
        remoteThreads.shutdownNow();
    }
}

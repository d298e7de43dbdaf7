package dev.mure.manager.lifecycle.cluster;

import static java.util.stream.Collectors.toSet;

import dev.mure.features.ProtoTime;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.replication.leader.LeaderFailures;
import dev.mure.manager.replication.leader.LeaderTask;
import dev.mure.manager.replication.leader.TermContext;
import dev.mure.manager.state.history.StateComparison;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ManagerRole;
import dev.mure.v1.Node;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.SampleStateRequest;
import dev.mure.v1.StateDifference;
import dev.mure.v1.StateSample;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leader-only loop that compares the states of the reachable managers of the leader's build: once an hour, and at every
 * poll while they differ or one of them was not in the last comparison. Commits nothing.
 */
public final class StateComparer extends LeaderTask {

    private static final Logger log = LoggerFactory.getLogger(StateComparer.class);

    private static final Duration INTERVAL = Duration.ofHours(1);
    /** Lets the request reach every manager before the change that it selects. */
    private static final Duration LEAD_TIME = Duration.ofSeconds(1);
    /** Includes hashing a large state on a busy host. */
    private static final Duration SAMPLE_TIMEOUT = Duration.ofMinutes(1);

    /** Requests a manager's sample. */
    public interface SampleSource {
        /** @throws StatusRuntimeException if the manager does not respond */
        StateSample request(ManagerRole manager, SampleStateRequest request);

        /** Calls every manager's gRPC server, also the leader's own. */
        static SampleSource of(ManagerChannels channels) {
            return (manager, request) -> PeerGrpc.newBlockingStub(channels.to(manager.getGrpcAddress()))
                    .withDeadlineAfter(SAMPLE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).sampleState(request);
        }
    }

    private final String build;
    private final Supplier<? extends Collection<String>> reachablePeers;
    private final SampleSource samples;
    private final LeaderFailures failures;
    private List<String> lastCompared = List.of();
    private long dueMillis;

    /**
     * Creates the task; {@link #start} starts it.
     *
     * @param build this manager's version
     * @param reachablePeers supplies the Raft ids of the managers that responded recently, including this one
     * @param failures holds the known difference, at first the previous leader's
     */
    public StateComparer(TermContext term, String build, Supplier<? extends Collection<String>> reachablePeers,
            SampleSource samples, LeaderFailures failures, Duration period) {
        super("state-comparison", term, period);
        this.build = build;
        this.reachablePeers = reachablePeers;
        this.samples = samples;
        this.failures = failures;
    }

    @Override
    protected void poll() throws InterruptedException {
        ClusterState state = state();
        List<ManagerRole> managers = state.nodes().stream().filter(Node::hasManager).map(Node::getManager).toList();
        if (managers.size() < 2) {
            awaitNewerThan(state);
            return;
        }
        Collection<String> reachable = reachablePeers.get();
        List<ManagerRole> comparable = managers.stream()
                .filter(manager -> reachable.contains(manager.getRaftPeerId())
                        && StateComparison.isSameBuild(build, manager.getMureVersion()))
                .toList();
        boolean due = nowMillis() >= dueMillis || !lastCompared.containsAll(peerIds(comparable))
                || StateComparison.among(failures.stateDifference(), peerIds(comparable)).isPresent();
        if (due && comparable.size() > 1) {
            compare(comparable, StateComparison.among(failures.stateDifference(), peerIds(managers)));
        }
    }

    private static Set<String> peerIds(List<ManagerRole> managers) {
        return managers.stream().map(ManagerRole::getRaftPeerId).collect(toSet());
    }

    private void compare(List<ManagerRole> managers, Optional<StateDifference> known) throws InterruptedException {
        SampleStateRequest request =
                SampleStateRequest.newBuilder().setClockMillis(nowMillis() + LEAD_TIME.toMillis()).build();
        List<Optional<StateSample>> responses = FanOut.queryAll(managers, manager -> sample(manager, request));
        StateComparison comparison =
                StateComparison.of(build, responses.stream().flatMap(Optional::stream).toList());
        Optional<StateDifference> found = comparison.update(known, ProtoTime.toTimestamp(Instant.now()));
        failures.setStateDifference(found.orElse(StateDifference.getDefaultInstance()));
        if (comparison.differs() && !found.equals(known)) {
            log.warn("Managers' states differ{}: {}",
                    found.filter(StateDifference::getConfirmed).isPresent() ? "" : "; will compare again",
                    comparison.groups().stream().map(StateDifference.Group::getRaftPeerIdsList).toList());
        } else if (comparison.groups().size() == 1) {
            log.info("Managers' states are equal: {} managers compared", comparison.compared().size());
        }
        lastCompared = comparison.compared();
        dueMillis = nowMillis() + INTERVAL.toMillis();
    }

    private Optional<StateSample> sample(ManagerRole manager, SampleStateRequest request) {
        try {
            return Optional.of(samples.request(manager, request))
                    .filter(sample -> sample.getRaftPeerId().equals(manager.getRaftPeerId()));
        } catch (StatusRuntimeException e) {
            log.debug("Failed to sample the state of {}: {}", manager.getRaftPeerId(), e.getStatus());
            return Optional.empty();
        }
    }
}

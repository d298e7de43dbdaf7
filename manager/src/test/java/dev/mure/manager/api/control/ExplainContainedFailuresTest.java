package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.replication.leader.ContainedFailures;
import dev.mure.v1.ContainedFailure;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.GetTermRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.PeerGrpc;
import dev.mure.v1.Service;
import dev.mure.v1.Stack;
import dev.mure.v1.VolumeData;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a leader and a follower with real gRPC servers. The test sends the follower's health probes. */
class ExplainContainedFailuresTest {

    private final ContainedFailures planners = new ContainedFailures(ContainedFailure.Kind.PLANNER);
    private final ContainedFailures stacks = new ContainedFailures(ContainedFailure.Kind.STACK);
    private InMemoryManager leader;
    private InMemoryManager follower;
    private ManagedChannel toLeader;
    private ManagedChannel toFollower;

    @BeforeEach
    void skipAPlannerAndAStack() throws IOException {
        leader = new InMemoryManager("m1", new FakeState(), Duration.ofSeconds(15));
        follower = new InMemoryManager("m2", leader.state, Duration.ofSeconds(15));
        leader.initialise();
        leader.registerManager(follower);
        follower.decisions.leading(false);
        follower.leadership.leader = Optional.of("m1");
        toLeader = leader.connect();
        toFollower = follower.connect();
        for (String name : List.of("blog", "shop")) {
            leader.state.apply(Mutation.newBuilder().setPutObject(
                    NamedObject.newBuilder().setId(name).setName(name).setStack(Stack.getDefaultInstance())).build());
        }
        leader.failures.onTermOpened(planners, stacks);
        Exception bug = new IllegalStateException("a bug");
        planners.record("BackupPlanner", "volumes are not backed up", bug, leader.state.current(), 0);
        stacks.record("shop", "it does not advance", bug, leader.state.current(), 0);
        probeLeader();
    }

    @AfterEach
    void stop() {
        toLeader.shutdownNow();
        toFollower.shutdownNow();
        leader.close();
        follower.close();
    }

    private void probeLeader() {
        follower.failures
                .onLeaderResponse(PeerGrpc.newBlockingStub(toLeader).getTerm(GetTermRequest.getDefaultInstance()));
    }

    private static List<String> problemKeys(ManagedChannel manager, String... subjects) {
        return ControlGrpc.newBlockingStub(manager)
                .explain(ExplainRequest.newBuilder().addAllSubjects(List.of(subjects)).build())
                .getExplanationsList().stream().map(Explanation::getKey).toList();
    }

    @Test
    void everyManagerReportsTheFailuresUntilTheyEnd() {
        for (ManagedChannel manager : List.of(toLeader, toFollower)) {
            assertThat(problemKeys(manager)).containsExactly("planner-skipped/BackupPlanner", "stack-skipped/shop");
            assertThat(problemKeys(manager, "shop")).contains("stack-skipped/shop");
            assertThat(problemKeys(manager, "blog")).containsExactly("planner-skipped/BackupPlanner");
        }

        planners.clear("BackupPlanner");
        stacks.clear("shop");
        probeLeader();

        assertThat(problemKeys(toLeader)).isEmpty();
        assertThat(problemKeys(toFollower)).isEmpty();
    }

    @Test
    void everyManagerNamesAStalledObject() {
        leader.state.apply(Mutation.newBuilder().setPutService(Service.newBuilder().setId("s1").setName("web")).build(),
                Mutation.newBuilder().setPutObject(
                        NamedObject.newBuilder().setId("v1").setName("data").setVolume(VolumeData.getDefaultInstance()))
                        .build());
        ContainedFailures stalls = new ContainedFailures(ContainedFailure.Kind.OBJECT);
        leader.failures.onTermOpened(stalls);
        stalls.record("s1", "it is too large", null, leader.state.current(), 0);
        stalls.record("v1", "it is too large", null, leader.state.current(), 0);
        probeLeader();

        for (ManagedChannel manager : List.of(toLeader, toFollower)) {
            assertThat(ControlGrpc.newBlockingStub(manager).explain(ExplainRequest.getDefaultInstance())
                    .getExplanationsList()).extracting(problem -> problem.getName() + ": " + problem.getSummary())
                    .containsExactly("cluster: the record of volume data is out of date: it is too large",
                            "web: no task is started or updated: it is too large");
            assertThat(problemKeys(manager, "web")).containsExactly("change-too-large/s1");
        }
    }

    @Test
    void theFailuresOfAFormerLeaderAreForgotten() {
        leader.failures.onTermClosed();
        follower.leadership.leader = Optional.empty();

        assertThat(leader.failures.current()).isEmpty();
        assertThat(follower.failures.current()).isEmpty();
    }
}

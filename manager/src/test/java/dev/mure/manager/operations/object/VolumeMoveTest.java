package dev.mure.manager.operations.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.operations.service.CreateRun;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.service.RolloutStates;
import dev.mure.manager.planning.storage.location.VolumeDeletions;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.CreateRunRequest;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Job;
import dev.mure.v1.Mount;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Placement;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.RunOptions;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.VolumeGeneration;
import dev.mure.v1.VolumeGone;
import dev.mure.v1.VolumeMove.Phase;
import dev.mure.v1.VolumeMoveView;
import dev.mure.v1.VolumeResult;
import dev.mure.v1.VolumeSupport;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests moves and restores from the request to the running task. The simulator combines them with random faults. */
class VolumeMoveTest {

    private final MoveScenario cluster = new MoveScenario();
    private final Scenario web = cluster.web;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            COPYING     | n1:serve n2:pull      | n1 | 1@n1      | n1=0
            PREPARING   | n1:serve n2:pull      | n1 | 1@n1 1@n2 | n1=1
            CATCHING_UP | n1:serve n2:pull      | n1 | 1@n1 1@n2 | n1=1
            STOPPING    | n1:serve n2:pull      | '' | 1@n2      | n1=1
            FINISHING   | n1:serve n2:pull-last | '' | 1@n2      | n1=1
            SWITCHED    | n1:mark n2:adopt      | '' | 1@n2      | n1=1* n2=2
            COMPLETED   | n1:mark               | n2 | 1@n2      | n1=1* n2=2
            """)
    void movesThroughItsPhases(Phase phase, String orders, String started, String placement, String holders)
            throws Exception {
        cluster.moveTo("n2").runUntil(phase);
        assertThat(List.of(cluster.orders(), cluster.started(), web.placement(), cluster.holders()))
                .containsExactly(orders, started, placement, holders);
    }

    @Test
    void stopsItsReplicasTogetherOnceNoOtherSlotIsDown() throws Exception {
        web.commit(Mutation.newBuilder().setPutService(web.service().toBuilder().setShareVolumes(true))).scale(2)
                .maxUnavailable(1).settleFor(6_000);
        cluster.moveTo("n2").runUntil(Phase.COMPLETED);

        assertThat(web.stops()).containsExactly("n1 move +1");
    }

    @Test
    void waitsWhileAnotherSlotUsesUpAnExplicitBudget() throws Exception {
        web.update(spec -> {
            spec.getPlacementBuilder().setMaxReplicas(1);
            return spec;
        }).scale(2).settleFor(30_000).maxUnavailable(1).observe(2, TaskState.TASK_STATE_FAILED);
        String target = web.newest(2).getNodeId().equals("n2") ? "n3" : "n2";
        cluster.request(MoveVolumeRequest.newBuilder().setNode(target).setFrom("n1")).report(VolumeResult.newBuilder());
        web.advance(3_600_000);
        assertThat(cluster.move().getPhase()).isEqualTo(Phase.COPYING);
        assertThat(cluster.move().getMessage()).startsWith("max-unavailable allows no further task of web to stop");

        web.settle();
        cluster.runUntil(Phase.COMPLETED);
        assertThat(web.stops()).endsWith("n1 move");
    }

    @Test
    void tellsAStartThatFailsFromOneThatTakesTime() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.COMPLETED);
        NamedObject move = VolumeMoves.all(web.state()).getLast();
        assertThat(new VolumeViews(web.state()).moveView(move)).returns(1, VolumeMoveView::getStartingCount)
                .returns(false, VolumeMoveView::getStartFailed);

        web.availability("n2", Node.Availability.DRAIN).settleFor(1_000);

        assertThat(new VolumeViews(web.state()).moveView(move).getStartFailed()).isTrue();
    }

    @Test
    void restartsTheTaskWithoutCountingAFailure() throws Exception {
        web.update(spec -> spec.setRestart(RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.NONE)))
                .settleFor(10_000);
        cluster.moveTo("n2").runUntil(Phase.FINISHING);
        assertThat(web.newest(1).getStatus().getState()).as("prepared before the downtime")
                .isEqualTo(TaskState.TASK_STATE_READY);
        cluster.runUntil(Phase.COMPLETED).web.settle();
        assertThat(TaskStates.isRunning(web.newest(1))).isTrue();
        assertThat(web.newest(1).hasRestart()).isFalse();
        assertThat(VolumeRecords.expectedGenerations(web.state(), web.newest(1)))
                .extracting(VolumeGeneration::getGeneration).containsExactly(2L);
        web.advance(60 * 60_000);
        assertThat(VolumeMoves.all(web.state())).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"COPYING,n1", "COPYING,n2", "PREPARING,n1", "PREPARING,n2", "CATCHING_UP,n1", "CATCHING_UP,n2",
        "STOPPING,n1", "STOPPING,n2", "FINISHING,n1", "FINISHING,n2"})
    void aLostNodeCancelsTheMoveBeforeTheSwitch(Phase phase, String node) throws Exception {
        cluster.moveTo("n2").runUntil(phase);
        web.nodeDown(node);
        assertThat(cluster.move().getPhase()).isEqualTo(phase == Phase.COPYING ? Phase.COPYING : Phase.CANCELLED);
        web.advance(5 * 60_000).nodeUp(node).settleFor(6_000);
        assertThat(cluster.move().getMessage()).startsWith(node + " is down");
        assertThat(List.of(cluster.started(), web.placement(), cluster.orders())).containsExactly("n1", "1@n1", "");
    }

    @ParameterizedTest
    @EnumSource(names = {"COPYING", "PREPARING", "CATCHING_UP", "STOPPING", "FINISHING"})
    void aUserCancelsBeforeTheSwitch(Phase phase) throws Exception {
        cluster.moveTo("n2").runUntil(phase).decide(new CancelVolumeMove("data"));
        web.settle();
        assertThat(cluster.move().getPhase()).isEqualTo(Phase.CANCELLED);
        assertThat(List.of(cluster.started(), web.placement(), cluster.orders())).containsExactly("n1", "1@n1", "");
    }

    @ParameterizedTest
    @CsvSource({"COPYING,false,1", "COPYING,true,10", "FINISHING,true,3", "SWITCHED,false,20"})
    void retriesFailedStepsUpToALimit(Phase phase, boolean retryable, int attempts) throws Exception {
        cluster.moveTo("n2").runUntil(phase);
        for (int i = 0; i < attempts; i++) {
            assertThat(cluster.move().getPhase()).isEqualTo(phase);
            int step = cluster.move().getStep();
            cluster.report(VolumeResult.newBuilder().setError("disk full").setRetryable(retryable));
            web.advance(60_000);
            assertThat(cluster.move().getStep()).isEqualTo(cluster.move().getPhase() == phase ? step + 1 : step);
        }
        assertThat(cluster.move().getPhase()).isEqualTo(phase == Phase.SWITCHED ? phase : Phase.CANCELLED);
        assertThat(cluster.move().getMessage()).isEqualTo("disk full");
    }

    @ParameterizedTest
    @EnumSource(names = {"PREPARING", "CATCHING_UP", "STOPPING", "FINISHING"})
    void everyPhaseBehindTheFenceHasADeadline(Phase phase) throws Exception {
        cluster.moveTo("n2").runUntil(phase).web.advance(11 * 60_000);
        assertThat(cluster.move().getPhase()).isEqualTo(Phase.CANCELLED);
        assertThat(cluster.move().getMessage()).endsWith(" in time");
    }

    @Test
    void aSuccessorThatCannotBePreparedCancelsTheMoveWithoutDowntime() throws Exception {
        Task old = web.newest(1);
        cluster.moveTo("n2").runUntil(Phase.PREPARING);
        web.fail(1, TaskState.TASK_STATE_REJECTED, FailureKind.FAILURE_KIND_IMAGE).settle();
        assertThat(cluster.move().getMessage()).isEqualTo("web.1 cannot run on n2: FAILURE_KIND_IMAGE");
        assertThat(web.tasks(1)).containsExactly(old);
    }

    @Test
    void aSuccessorThatTheSchedulerRejectsCancelsTheMove() throws Exception {
        web.update(spec -> {
            spec.getPlacementBuilder().addConstraints("node.labels.zone!=b");
            return spec;
        }).settleFor(30_000);
        cluster.moveTo("n2");
        web.zone("n2", "b");

        cluster.runUntil(Phase.CANCELLED);

        assertThat(cluster.move().getMessage()).startsWith("web.1 cannot run on n2: no suitable node")
                .endsWith("not met: node.labels.zone!=b");
    }

    static Stream<Arguments> interferences() {
        Map<String, Consumer<MoveScenario>> actions = Map.of(
                "update", cluster -> cluster.web.update("db:2"),
                "start-first update",
                cluster -> cluster.web.updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST))
                        .update("db:2"),
                "update and rollback", cluster -> cluster.web.update("db:2").rollback(),
                "scale down and up", cluster -> cluster.web.scale(0).settle().scale(1),
                "drain", cluster -> cluster.web.availability("n1", Node.Availability.DRAIN),
                "second service", cluster -> cluster.createService("other", "data"),
                "re-creation", cluster -> {
                    cluster.web.remove();
                    cluster.createService("other", "data");
                });
        return new TreeMap<>(actions).entrySet().stream()
                .flatMap(action -> Stream.of(Phase.PREPARING, Phase.STOPPING, Phase.FINISHING, Phase.SWITCHED)
                        .map(phase -> Arguments.of(action.getKey(), phase, action.getValue())));
    }

    @ParameterizedTest(name = "{0} in {1}")
    @MethodSource("interferences")
    void noTaskStartsBehindTheFence(String name, Phase phase, Consumer<MoveScenario> action) throws Exception {
        cluster.moveTo("n2").runUntil(phase);
        action.accept(cluster);
        cluster.runUntil(Phase.SWITCHED);
        // Longer than all deadlines of a rollout.
        web.settle().advance(30 * 60_000).settle();
        assertThat(cluster.started()).isEmpty();
        cluster.runUntil(Phase.COMPLETED).web.settleFor(12_000);
        assertThat(cluster.started()).isEqualTo(name.equals("second service") ? "n2 n2" : "n2");
        assertThat(web.state().rollouts()).noneMatch(rollout -> RolloutStates.isPaused(rollout)
                || RolloutStates.isInProgress(rollout) || rollout.hasFailure());
    }

    @Test
    void aTaskDoesNotFollowItsVolumeWithoutItsDirectoryUnlessAConstraintSaysSo() throws Exception {
        web.update(spec -> {
            spec.getContainerBuilder().addMountsBuilder().setType(Mount.Type.BIND).setSource("/srv/wal")
                    .setTarget("/wal");
            return spec;
        }).settleFor(12_000);
        assertThatThrownBy(() -> cluster.moveTo("n2")).hasMessageContaining("web.1 also uses /srv/wal, which would stay"
                + " on n1: copy that, and run 'mure service update -d --constraint-add 'node.hostname!=n1' web' first");

        web.update(spec -> spec.setPlacement(Placement.newBuilder().addConstraints("node.hostname!=n1"))).settle();
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.settleFor(12_000);

        assertThat(cluster.started()).isEqualTo("n2");
    }

    @Test
    void aDrainWaitsForTheMove() throws Exception {
        cluster.moveTo("n2").web.availability("n1", Node.Availability.DRAIN).settleFor(1_000);
        assertThat(cluster.started()).isEqualTo("n1");
    }

    @Test
    void aDrainKeepsATaskWhoseSuccessorIsBehindTheFence() throws Exception {
        web.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE);
        web.commit(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("cache").setNumber(1)
                .setTask(MoveScenario.mount(TaskSpec.newBuilder(), "data")
                        .setPlacement(Placement.newBuilder().setVolumesElsewhere(true)))),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("cache").setName("cache").setRevision(1)
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))))
                .settle();
        Task old = web.state().tasksOfService("cache").getFirst();
        web.availability("n1", Node.Availability.ACTIVE).availability("n3", Node.Availability.DRAIN)
                .availability("n2", Node.Availability.ACTIVE);
        cluster.request(MoveVolumeRequest.newBuilder().setFrom("n1").setNode("n2")).report(VolumeResult.newBuilder());
        assertThat(VolumeMoves.isFenced(cluster.move())).isTrue();

        cluster.runUntil(Phase.SWITCHED).web.settle();

        assertThat(cluster.started()).isEqualTo("n3");
        cluster.runUntil(Phase.COMPLETED).web.settleFor(12_000);
        assertThat(web.state().task(old.getId()).filter(TaskStates::isRunning)).isEmpty();
        assertThat(web.state().tasksOfService("cache")).filteredOn(TaskStates::isRunning).hasSize(1);
    }

    @Test
    void aRunningJobFinishesFirst() throws Exception {
        web.commit(Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("job").setNumber(1)
                .setTask(MoveScenario.mount(TaskSpec.newBuilder(), "data")
                        .setRestart(RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.NONE)))),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("job").setName("job").setRevision(1)
                        .setJob(Job.newBuilder().setMaxConcurrent(1))
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(1))))
                .settle();
        cluster.moveTo("n2").runUntil(Phase.PREPARING).web.settleFor(1_000);
        assertThat(VolumeMoves.activity(web.state(), cluster.move())).isEqualTo("waiting for job job.1 to finish");
        web.observe(web.state().tasksOfService("job").getFirst(), TaskState.TASK_STATE_COMPLETE);
        cluster.runUntil(Phase.COMPLETED);
        assertThat(web.state().tasksOfService("job")).hasSize(1);
    }

    @Test
    void volumesOfOneSlotMoveTogether() throws Exception {
        web.update(spec -> MoveScenario.mount(spec, "logs")).settleFor(10_000);
        cluster.moveTo("n2").runUntil(Phase.COMPLETED);
        assertThat(cluster.move().getVolumesList()).containsExactly("data", "logs");
        assertThat(cluster.started()).isEqualTo("n2");
    }

    @Test
    void aVolumeThatIsAddedMeanwhileCancelsTheMove() throws Exception {
        cluster.moveTo("n2").web.update(spec -> MoveScenario.mount(spec, "logs")).settle();
        assertThat(cluster.move().getMessage()).isEqualTo("web.1 also uses volume logs, which would stay on n1");
    }

    @Test
    void followsAnUpdateWhoseConstraintRequiresTheTarget() throws Exception {
        web.update(spec -> constrain(spec, "node.hostname==n1")).settleFor(6_000)
                .update(spec -> constrain(spec, "node.hostname==n2"));
        cluster.moveTo("n2").web.advance(30 * 60_000);
        cluster.runUntil(Phase.COMPLETED).web.settleFor(12_000);
        assertThat(cluster.started()).isEqualTo("n2");
        assertThat(web.update()).startsWith("completed");
    }

    private static TaskSpec.Builder constrain(TaskSpec.Builder spec, String constraint) {
        return spec.setPlacement(Placement.newBuilder().addConstraints(constraint));
    }

    static Stream<Arguments> refusals() {
        return Stream.of(
                refusal("web.1 cannot run on n2: scheduling constraints not satisfied on it: not met: node.hostname==n1",
                        web -> web.update(spec -> constrain(spec, "node.hostname==n1"))),
                refusal("the engines of n1 and n2 differ in userns-remap", web -> web
                        .report("n1", node -> node.setVolumeSupport(VolumeSupport.newBuilder().setContainerRoot("9:9")))
                        .report("n2",
                                node -> node.setVolumeSupport(VolumeSupport.newBuilder().setContainerRoot("0:0")))),
                refusal("n2 is drained", web -> web.availability("n2", Node.Availability.DRAIN)),
                refusal("n2 is down", web -> web.nodeDown("n2")),
                refusal("n1 is down", web -> web.nodeDown("n1")),
                refusal("no node of the cluster has its current data", web -> web.nodeDown("n1").removeNode("n1")),
                refusal("n2 cannot transfer volumes: install rsync",
                        web -> web.reportVolumeSupport("n2", "install rsync")),
                refusal("global service web uses it on n1", web -> web.remove().settle().createGlobal("db:1")
                        .update(spec -> MoveScenario.mount(spec, "data")).settleFor(30_000)),
                refusal("n2 has its own volume data, which is in use", web -> onePerNode(web).scale(3)),
                refusal("volume data has driver options", web -> {
                    NamedObject.Builder volume =
                            web.state().objectNamed(NamedObject.KindCase.VOLUME, "data").orElseThrow().toBuilder();
                    volume.getVolumeBuilder().addOptionsBuilder().setKey("device");
                    web.put(volume.build());
                }));
    }

    private static Arguments refusal(String message, Consumer<Scenario> setUp) {
        return Arguments.of(message, setUp);
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("refusals")
    void namesWhatForbidsAMove(String message, Consumer<Scenario> setUp) {
        setUp.accept(web);
        web.settleFor(6_000);
        assertThatThrownBy(() -> cluster.request(MoveVolumeRequest.newBuilder().setNode("n2").setFrom("n1")))
                .hasMessageStartingWith("cannot move data: " + message);
    }

    @Test
    void aVolumeHasOneOperationAtATime() throws Exception {
        cluster.moveTo("n2").moveTo("n2");
        assertThat(VolumeMoves.all(web.state())).hasSize(1);
        String busy = "volume data is being moved to n2: wait for that, or run 'mure volume cancel data'";
        assertThatThrownBy(() -> cluster.moveTo("n3")).hasMessage(busy);
        assertThatThrownBy(() -> cluster.moveTo("n1")).hasMessage(busy);
        assertThatThrownBy(() -> cluster.decide(new ReleaseVolume("data"))).hasMessage(busy);
        assertThatThrownBy(() -> cluster.decide(new RemoveVolume("data", true))).hasMessage(busy);
        cluster.runUntil(Phase.SWITCHED);
        assertThatThrownBy(() -> cluster.decide(new CancelVolumeMove("data"))).hasMessageStartingWith("it is too late");
    }

    private static Scenario onePerNode(Scenario web) {
        return web.update(spec -> spec.setPlacement(spec.getPlacementBuilder().setMaxReplicas(1))).settleFor(6_000);
    }

    @Test
    void anOutdatedCopyIsClosedToTasksUntilAUserDeletesIt() throws Exception {
        web.commit(Mutation.newBuilder().setPutService(web.service().toBuilder().setShareVolumes(true)));
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.availability("n3", Node.Availability.PAUSE).scale(2)
                .settle();
        assertThat(cluster.started()).isEqualTo("n2 n2");
        assertThat(new VolumeViews(web.state()).lostVolumes("n1")).isEmpty();
        cluster.decide(new RemoveVolume("data", true));
        assertThat(VolumeDeletions.pendingOn(web.state(), "n1")).containsExactly("data");
        assertThat(VolumeDeletions.pendingOn(web.state(), "n2")).isEmpty();
    }

    @Test
    void movingBackSetsTheOutdatedCopyAside() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).moveTo("n1").runUntil(Phase.SWITCHED)
                .report(VolumeResult.newBuilder().setSetAside(true));
        assertThat(cluster.holders()).isEqualTo("n1=3 n2=2*");
        cluster.createService("reader", cluster.move().getSetAside(0));
        assertThat(cluster.started()).isEqualTo("n1 n1");
    }

    @ParameterizedTest
    @EnumSource(names = {"SWITCHED", "COMPLETED"})
    void returnsToTheOutdatedCopyIfTheTargetIsGone(Phase phase) throws Exception {
        MoveVolumeRequest.Builder back = MoveVolumeRequest.newBuilder().setNode("n1").setUseOutdated(true);
        cluster.moveTo("n2").runUntil(phase);
        web.nodeDown("n2");
        if (phase == Phase.COMPLETED) {
            assertThatThrownBy(() -> cluster.request(back))
                    .hasMessageEndingWith("run 'mure node rm n2' if it is gone for good");
        }
        assertThat(new VolumeViews(web.state()).lostVolumes("n2")).extracting(VolumeGone::getOutdatedNode)
                .containsExactly("n1");
        web.removeNode("n2").settleFor(6_000);
        assertThat(cluster.started()).isEmpty();
        cluster.request(back).runUntil(Phase.COMPLETED).web.settleFor(6_000);
        assertThat(List.of(cluster.started(), cluster.holders())).containsExactly("n1", "n1=3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anotherCopyReplacesOneThatItsTargetDoesNotAdopt(boolean fromBackup) throws Exception {
        cluster.moveTo("n2").runUntil(Phase.SWITCHED).web.nodeDown("n2");
        assertThatThrownBy(() -> cluster.restore("data", "", "n3", false))
                .hasMessageStartingWith("volume data is being moved");
        if (fromBackup) {
            cluster.restore("data", "n2", "n1", false);
        } else {
            cluster.request(MoveVolumeRequest.newBuilder().setNode("n1").setUseOutdated(true));
        }
        cluster.runUntil(Phase.COMPLETED).web.settle().nodeUp("n2").settle();
        assertThat(List.of(cluster.started(), cluster.holders())).containsExactly("n1", "n1=3 n2=2*");
    }

    @Test
    void aReleaseGivesUpTheGeneration() throws Exception {
        cluster.moveTo("n2").runUntil(Phase.COMPLETED).web.observe(1, TaskState.TASK_STATE_FAILED);
        cluster.decide(new ReleaseVolume("data"));
        assertThat(cluster.holders()).isEqualTo("n1=1* n2=0");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            n1 | EXTRACTING | n3:extract            | n1 | n1=0
            n1 | COPYING    | n1:pull-last n3:serve | n1 | n1=0
            n1 | STOPPING   | n1:pull-last n3:serve | '' | n1=0
            n1 | SWITCHED   | n1:adopt              | '' | n1=2
            n1 | COMPLETED  | ''                    | n1 | n1=2
            n3 | STOPPING   | n3:extract            | '' | n1=0
            n3 | COMPLETED  | n1:mark               | n3 | n1=0* n3=2
            """)
    void restoresThroughItsPhases(String target, Phase phase, String orders, String started, String holders)
            throws Exception {
        cluster.restore("data", "n1", target, false).runUntil(phase);
        assertThat(List.of(cluster.orders(), cluster.started(), cluster.holders())).containsExactly(orders, started,
                holders);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noTaskStartsWhileTheVolumeOfARemovedNodeIsRestored(boolean released) throws Exception {
        web.scale(0).settle().nodeDown("n1").removeNode("n1", released);
        cluster.restore("data", released ? "" : "n1", "n2", false).web.scale(1).settleFor(6_000);
        assertThat(cluster.runUntil(Phase.SWITCHED).started()).isEmpty();
        cluster.runUntil(Phase.COMPLETED).web.settle();
        assertThat(List.of(cluster.started(), cluster.holders())).containsExactly("n2", "n2=2");
    }

    @Test
    void aForcedRestoreStopsTheTaskOfTheNodeThatIsDown() throws Exception {
        Task old = web.newest(1);
        web.nodeDown("n1");
        assertThatThrownBy(() -> cluster.restore("data", "n1", "n2", false)).hasMessageEndingWith("or use --force");
        cluster.restore("data", "n1", "n2", true).runUntil(Phase.COMPLETED).web.settle().nodeUp("n1").settle();
        assertThat(web.state().task(old.getId()).orElseThrow().getStatus().getState())
                .isEqualTo(TaskState.TASK_STATE_SHUTDOWN);
        assertThat(List.of(cluster.started(), cluster.holders())).containsExactly("n2", "n1=0* n2=2");
    }

    @Test
    void theFirstUserOfAVolumeThatWasRestoredUnderANewNameFindsIt() throws Exception {
        cluster.restore("copy", "", "n3", false).runUntil(Phase.COMPLETED).createService("reader", "copy");
        assertThat(cluster.started()).isEqualTo("n1 n3");
    }

    @Test
    void aOneOffTaskDelaysTheMoveButCannotStartBehindItsFence() throws Exception {
        List.of("n1", "n2")
                .forEach(node -> web.agentFeatureLevel(node, FeatureLevel.CURRENT).reportVolumeSupport(node, ""));
        CreateRunRequest run = CreateRunRequest.newBuilder().setService("web")
                .setRun(RunOptions.newBuilder().setShareVolumes(true)).build();
        cluster.moveTo("n2").decide(new CreateRun("r1", "r1", run));
        cluster.runUntil(Phase.PREPARING).web.settle();
        assertThat(VolumeMoves.activity(web.state(), cluster.move())).startsWith("waiting for job web-run-r1");
        assertThatThrownBy(() -> cluster.decide(new CreateRun("r2", "r2", run)))
                .hasMessage("volume data is being moved to n2: try again when that has ended");

        web.observe(web.state().task("r1").orElseThrow(), TaskState.TASK_STATE_COMPLETE);
        assertThat(cluster.runUntil(Phase.COMPLETED).started()).isEqualTo("n2");
    }

    @Test
    void aChosenTargetHasNoDataOfASlotThatWasScaledAway() throws Exception {
        onePerNode(web).scale(2).settleFor(6_000);
        assertThat(web.placement()).isEqualTo("1@n1 2@n2");
        web.scale(1).settleFor(6_000);
        assertThat(cluster.request(MoveVolumeRequest.newBuilder().setFrom("n1")).move().getTargetNodeId())
                .isEqualTo("n3");
    }

    @Test
    void theAdviceForVolumesOnTwoNodesKeepsTheirData() throws Exception {
        MoveScenario split = new MoveScenario();
        split.createService("other", "log");
        split.web.settleFor(6_000).update(spec -> MoveScenario.mount(spec, "log")).settleFor(6_000);
        assertThat(new Explanations(split.web.state(), split.web.now(), ManagerObservations.HEALTHY).all().getFirst()
                .getCommand()).isEqualTo("mure volume move data n2 --plan");

        split.moveTo("n2").runUntil(Phase.COMPLETED).web.settleFor(6_000);

        assertThat(split.started()).isEqualTo("n2 n2");
    }
}

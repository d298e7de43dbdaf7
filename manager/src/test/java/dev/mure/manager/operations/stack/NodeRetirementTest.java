package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.operations.object.CancelVolumeMove;
import dev.mure.manager.operations.object.MoveBackups;
import dev.mure.manager.operations.object.MoveVolume;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.SoleCopies;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.planning.storage.location.VolumeMoves;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.Explanation;
import dev.mure.v1.MoveVolumeRequest;
import dev.mure.v1.Node;
import dev.mure.v1.SoleCopy;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumeResult;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retires the nodes of a volume on n1 and of its backups on n2. */
class NodeRetirementTest extends BackupFixture {
    @BeforeEach
    void backUpToN2() throws Exception {
        set(policy("@monthly"));
        backUp();
        save("n2", "");
    }

    private void join(String node) {
        cluster.availability(node, Node.Availability.ACTIVE).nodeUp(node).agentFeatureLevel(node, FeatureLevel.CURRENT)
                .reportVolumeSupport(node, "");
    }

    private List<String> retire(String node) throws RejectedException {
        cluster.availability(node, Node.Availability.DRAIN);
        return stack.decide(new MoveBackups(node)).getWarningsList();
    }

    private void finishCopy(String target) {
        assertThat(orders(target).getLast().hasCopyRepository()).isTrue();
        report(target, VolumeResult.newBuilder()
                .setRepositoryNumber(orders(target).getLast().getCopyRepository().getFirstNumber()));
    }

    private void moveVolume(String target) throws RejectedException {
        stack.decide(new MoveVolume(MoveVolumeRequest.newBuilder().setName("data").setNode(target).build(),
                "m" + ++lastId, ""));
        String chosen = VolumeMoves.active(stack.state(), "data").orElseThrow().getVolumeMove().getTargetNodeId();
        while (VolumeMoves.active(stack.state(), "data").isPresent()) {
            if (!cluster.stepAgents()) {
                report(chosen, VolumeResult.newBuilder());
            }
        }
    }

    private List<SoleCopy> onlyOn(String node) {
        return SoleCopies.on(stack.state(), node);
    }

    private List<String> repositories() {
        return backups().getLocationsList().stream().filter(BackupLocation::hasNewest)
                .map(location -> location.getNodeId() + "/" + location.getRepositoryNumber()).toList();
    }

    private List<Explanation> problemsOf(String node) {
        return findingsOf(node).stream().filter(found -> found.getUrgency() != Urgency.URGENCY_NOTE).toList();
    }

    private List<Explanation> findingsOf(String node) {
        return new Explanations(stack.state(), cluster.now(),
                new ManagerObservations(Optional.empty(), Optional.empty(), Map.of(), Optional.empty()))
                .of(stack.state().node(node).orElseThrow());
    }

    @Test
    void anActiveNodeHasANoteOnItsData() {
        assertThat(findingsOf("n1")).singleElement().returns(Urgency.URGENCY_NOTE, Explanation::getUrgency)
                .returns("some data exists only there", Explanation::getSummary)
                .returns(List.of("volume data"), Explanation::getDetailsList);
        assertThat(explain()).isEmpty();
    }

    @Test
    void backupsThatJoinTheirVolumeFailTheCheckOfTheDrainedNodeUntilThereIsAnother() throws Exception {
        set(policy(""));
        String warning =
                "without n2, the backups of volume data are all on n1, the volume's own node, and would be lost with it";
        assertThat(findingsOf("n2")).extracting(Explanation::getCause).doesNotContain("backups-beside-volume");
        assertThat(retire("n2")).containsExactly(warning);

        finishCopy("n1");

        assertThat(problemsOf("n2")).singleElement().returns(warning, Explanation::getSummary)
                .returns("mure volume backup data", Explanation::getCommand);
        report("n2", VolumeResult.newBuilder());
        join("n3");
        backUp();
        save("n3", "");
        assertThat(problemsOf("n2")).isEmpty();
    }

    @Test
    void aPlainDrainMovesNothingAndIsAProblemOnlyOfItsNode() {
        join("n3");
        assertThat(problemsOf("n2")).isEmpty();
        cluster.availability("n2", Node.Availability.DRAIN);
        pass(20);

        assertThat(orders("n3")).isEmpty();
        assertThat(explain()).isEmpty();
        assertThat(problemsOf("n2")).singleElement().satisfies(problem -> {
            assertThat(problem.getDetailsList()).containsExactly("the backups of volume data");
            assertThat(problem.getCommand())
                    .isEqualTo("mure node update --availability drain --move-volumes --wait n2");
        });
    }

    @Test
    void theOriginalIsDeletedOnlyAfterTheCopyAndBackupsContinueThere() throws Exception {
        join("n3");
        retire("n2");
        List<VolumeOrder> copying = orders("n3");
        cluster.leaderChange();
        retire("n2");
        backUp();
        assertThat(orders("n3")).isEqualTo(copying);
        assertThat(orders("n2")).singleElement().matches(order -> order.getServe().hasRepositoryNumber());
        assertThat(onlyOn("n2")).singleElement().matches(SoleCopy::getMoving);

        finishCopy("n3");
        assertThat(problemsOf("n2")).isEmpty();
        assertThat(orders("n2")).singleElement().matches(VolumeOrder::hasDeleteRepository);
        assertThat(orders("n3").getLast().getBackup().getRepositories(0).getMustExist()).isTrue();
        save("n3", "");
        cluster.removeNode("n2");
        assertThat(repositories()).containsExactly("n3/0");
        assertThat(backups().hasRun()).isFalse();
    }

    @Test
    void aMoveWaitsForTheBackupInProgress() throws Exception {
        join("n3");
        backUp();
        retire("n2");
        assertThat(orders("n3")).isEmpty();
        save("n2", "");
        finishCopy("n3");
        assertThat(onlyOn("n2")).isEmpty();
    }

    @Test
    void retriesThenTriesOtherNodesAndFinallyLeavesTheBackups() throws Exception {
        join("n3");
        retire("n2");
        String first = orders("n3").getLast().getId();
        report("n3", VolumeResult.newBuilder().setError("connection reset").setRetryable(true));
        pass(1);
        assertThat(orders("n3").getLast().getId()).isNotEqualTo(first);
        cluster.nodeDown("n3");
        pass(10);
        report("n1", VolumeResult.newBuilder().setError("disk full"));

        assertThat(orders("n2")).isEmpty();
        assertThat(problemsOf("n2").getFirst().getDetailsList())
                .containsExactly("the backups of volume data: on n1, disk full");
        retire("n2");
        finishCopy("n1");
        assertThat(onlyOn("n2")).as("no new backup goes to the drained node").isEmpty();
        assertThat(backups().hasRun()).isFalse();
        assertThat(backups().getProblem().getLost()).isTrue();
    }

    @Test
    void aTargetThatIsRetiredTooIsReplaced() throws Exception {
        join("n3");
        retire("n2");
        join("n4");
        retire("n3");
        assertThat(orders("n3")).isEmpty();
        finishCopy("n4");
        assertThat(repositories()).containsExactly("n4/0");
    }

    @Test
    void activatingTheNodeOrCancellingEndsTheMove() throws Exception {
        retire("n2");
        cluster.availability("n2", Node.Availability.ACTIVE);
        assertThat(orders("n1")).isEmpty();
        assertThatThrownBy(() -> stack.decide(new MoveBackups("n2"))).hasMessageContaining("is not drained");
        retire("n2");
        stack.decide(new CancelVolumeMove("data"));
        assertThat(orders("n1")).isEmpty();
        assertThat(repositories()).containsExactly("n2/0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2"})
    void anOlderAgentGetsNoOrder(String older) throws Exception {
        cluster.agentFeatureLevel(older, FeatureLevel.MINIMUM - 1).reportVolumeSupport(older, "");
        retire("n2");
        assertThat(orders(older)).isEmpty();
        assertThat(onlyOn("n2").getFirst().getHint())
                .endsWith(older + " runs an agent that cannot transfer volumes: upgrade it");
    }

    @Test
    void warnsOfAPolicyThatNamesTheNode() throws Exception {
        set(policy("@monthly").toBuilder().setNode("n2").build());
        join("n3");
        assertThat(retire("n2")).containsExactly("further backups of volume data need n2: change its --backup-node");
    }

    @Test
    void aVolumeAvoidsTheNodeOfItsBackups() throws Exception {
        join("n3");
        moveVolume("");
        assertThat(onlyOn("n3")).extracting(SoleCopy::getDescription).containsExactly("volume data");
        assertThat(onlyOn("n1")).as("an outdated copy").isEmpty();
        cluster.removeNode("n3");
        assertThat(onlyOn("n1")).extracting(SoleCopy::getDescription)
                .containsExactly("the outdated copy of volume data");
    }

    @Test
    void aVolumeThatJoinsItsBackupsGetsAnotherOnceItsTaskRunsAndRetainsBoth() throws Exception {
        join("n3");
        moveVolume("n2");
        assertThat(orders("n3")).isEmpty();
        cluster.settleFor(3_000);
        assertThat(backups().hasProblem()).isFalse();
        save("n3", "");

        join("n4");
        moveVolume("n4");
        retire("n2");
        finishCopy("n3");
        assertThat(repositories()).containsExactly("n3/1", "n3/0");
        retire("n3");
        finishCopy("n1");
        finishCopy("n1");
        assertThat(repositories()).containsExactly("n1/0", "n1/1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"@monthly", ""})
    void aLostBackupIsReplacedAtOnceButOnlyOnce(String schedule) throws Exception {
        set(policy(schedule));
        join("n3");
        cluster.removeNode("n2");
        assertThat(orders("n3").getLast().getBackup().getManual()).isFalse();
        assertThat(explain()).isEmpty();
        save("n3", "disk full");
        pass(5);
        assertThat(orders("n3")).isEmpty();
        assertThat(explanation("backup-failed").getSummary()).endsWith("disk full");
    }

    @Test
    void aUserMayTakeOverOrCancelTheReplacement() throws Exception {
        join("n3");
        cluster.removeNode("n2");
        backUp();
        assertThat(orders("n3").getLast().getBackup().getManual()).isTrue();
        stack.decide(new CancelVolumeMove("data"));
        assertThat(orders("n3")).isEmpty();
        assertThat(backups().getProblem().getLost()).isTrue();
    }

    @Test
    void aVolumeThatHasStartedEmptyDoesNotDisplaceItsLastBackup() {
        cluster.nodeDown("n1").removeNode("n1", true).settleFor(30_000);
        join("n3");
        assertThat(BackupRecords.holderId(stack.state(), "data")).isEqualTo("n2");
        assertThat(backups().hasRun()).isFalse();
    }
}

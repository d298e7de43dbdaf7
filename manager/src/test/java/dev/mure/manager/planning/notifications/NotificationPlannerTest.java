package dev.mure.manager.planning.notifications;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.operations.object.MoveScenario;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Explanation;
import dev.mure.v1.Explanation.Subject;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Node;
import dev.mure.v1.Receiver;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.Urgency;
import dev.mure.v1.VolumeResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class NotificationPlannerTest {
    private final Scenario cluster = Scenario.nodes(2);
    private final NotifiedScenario notified = new NotifiedScenario(cluster);

    private static Explanation finding(String name, String cause, Urgency urgency, String summary) {
        return Explanation.newBuilder().setSubject(Subject.SERVICE).setId(name).setName(name).setCause(cause)
                .setKey(cause + '/' + name).setUrgency(urgency).setSummary(summary).build();
    }

    private static Explanation certificate(String domain, String cause, Urgency urgency) {
        return finding("web", cause, urgency, "text").toBuilder().setKey("certificate/" + domain).build();
    }

    private static List<Explanation> failingDomain() {
        return List.of(finding("web", "domain-failing", Urgency.URGENCY_BROKEN, "is failing"));
    }

    @Test
    void aCrashLoopIsOneProblemWithItsNextStep() {
        cluster.create("crash:1", 3);

        assertThat(notified.run(55)).isEmpty();
        assertThat(notified.run(600)).singleElement().asString().startsWith("PROBLEM web ");
        assertThat(notified.last().getDetailsList()).contains("tasks: web.1, web.2, web.3");
        assertThat(notified.last().getStep()).isNotEmpty();

        cluster.update("v2");
        assertThat(notified.run(300)).singleElement().asString().startsWith("RESOLVED web ");
    }

    @ParameterizedTest
    @CsvSource({"STOP_FIRST, false", "START_FIRST, false", "STOP_FIRST, true"})
    void aKillAfterTheGracePeriodIsOnlyAnEvent(UpdateConfig.Order order, boolean removed) {
        cluster.create("v1", 1).updatePolicy(policy -> policy.setOrder(order)).settle();
        if (removed) {
            cluster.remove();
        } else {
            cluster.update("v2");
        }
        while (TaskStates.isDesired(cluster.oldest(1))) {
            cluster.runAgentSteps(1).advance(1_000);
        }
        ContainerStatus.Builder killed = ContainerStatus.newBuilder().setStarted(true).setExitCode(137);
        killed.getKilledAfterBuilder().setSeconds(10);
        cluster.shutDownWith(cluster.oldest(1), killed.build());

        assertThat(notified.run(600)).isEmpty();
        assertThat(cluster.events()).filteredOn(event -> event.getAction().matches("task-(failed|killed)"))
                .singleElement()
                .asString().contains("task-killed", "--stop-grace-period");
    }

    @Test
    void aFailedStopHookIsOneEventAndItsOutputStaysInTheCluster() {
        cluster.create("busy", 1).settle().update("v2").settle();
        ContainerStatus.Builder failed = ContainerStatus.newBuilder().setStarted(true).setHooksBegun(true);
        failed.getFailedHookBuilder().setNumber(1).setOutcome("exit code 2").setOutput("wrong password hunter2");

        cluster.runningWith(cluster.oldest(1), failed.build()).shutDownWith(cluster.oldest(1), failed.build());

        assertThat(notified.run(600)).isEmpty();
        assertThat(cluster.events()).filteredOn(event -> event.getAction().equals("hook-failed")).singleElement()
                .asString().contains("pre_stop hook 1: exit code 2: wrong password hunter2");

        cluster.update("crash:1");
        assertThat(notified.run(600)).as("the receiver does get the service's problems").isNotEmpty()
                .allMatch(summary -> summary.startsWith("PROBLEM web "));
        assertThat(notified.all()).noneMatch(notification -> notification.toString().contains("hunter2"));
    }

    @Test
    void aDeadManagerNodeIsOneProblemWithItsTasks() {
        cluster.availability("n2", Node.Availability.DRAIN).create("v1", 20).settle();
        notified.managers = new ManagerObservations(Optional.empty(), Optional.empty(), Map.of("n1", Instant.EPOCH),
                Optional.empty());
        assertThat(notified.run(30)).isEmpty();
        cluster.nodeDown("n1");

        assertThat(notified.run(30)).containsExactly("PROBLEM n1 node-down");
        assertThat(notified.run(1800)).isEmpty();
        assertThat(notified.last().getDetailsList()).contains("affected: web");

        cluster.nodeUp("n1");
        notified.managers = ManagerObservations.HEALTHY;
        assertThat(notified.run(300)).containsExactly("RESOLVED n1 node-down");
        assertThat(notified.last().getDetailsList()).noneMatch(line -> line.contains("removed"));
    }

    @Test
    void aDrainedNodeMayRebootButNotStayAway() {
        cluster.create("v1", 2).settle().availability("n1", Node.Availability.DRAIN).settleFor(30_000).nodeDown("n1");
        assertThat(notified.run(300)).isEmpty();
        cluster.nodeUp("n1");
        assertThat(notified.run(300)).isEmpty();

        cluster.nodeDown("n1");
        notified.injected = failingDomain();
        assertThat(notified.run(90)).containsExactly("PROBLEM web domain-failing");
        assertThat(notified.run(600)).containsExactly("PROBLEM n1 node-down");
    }

    @Test
    void aMachineThatIsBackWithinFiveMinutesNotifiesNobody() {
        cluster.create("v1", 1).settle().reportShutdown("n1", true).settleFor(30_000).nodeDown("n1");
        notified.managers = new ManagerObservations(Optional.empty(), Optional.empty(), Map.of("n1", Instant.EPOCH),
                Optional.empty());
        assertThat(notified.run(240)).isEmpty();
        cluster.reportShutdown("n1", false);
        assertThat(notified.run(20)).as("while only its agent is back").isEmpty();
        notified.managers = ManagerObservations.HEALTHY;
        assertThat(notified.run(600)).isEmpty();

        cluster.reportShutdown("n1", true).nodeDown("n1");
        assertThat(notified.run(310)).containsExactly("PROBLEM n1 node-down");
        assertThat(notified.last().getDetailsList()).contains("its machine was shut down");
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 0"})
    void aRebootIsAnnouncedIfItLeavesAServiceDown(int replicas, int messages) {
        cluster.create("v1", replicas).update(task -> task.setContainer(task.getContainer().toBuilder()
                .addMounts(Mount.newBuilder().setType(Mount.Type.VOLUME).setSource("data").setTarget("/data"))))
                .settleFor(30_000);

        cluster.reportShutdown(cluster.newest(1).getNodeId(), true).nodeDown(cluster.newest(1).getNodeId());

        assertThat(notified.run(120)).hasSize(messages);
    }

    @Test
    void aProblemThatEndsByARemovalSaysSo() {
        cluster.nodeDown("n1");
        notified.run(900);
        cluster.removeNode("n1");
        assertThat(notified.run(120)).containsExactly("RESOLVED n1 node-down");
        assertThat(notified.last().getDetails(0)).isEqualTo("it ended because node n1 was removed");

        cluster.create("crash:1", 1);
        notified.run(120);
        cluster.remove();
        assertThat(notified.run(120)).singleElement().asString().startsWith("RESOLVED web ");
        assertThat(notified.last().getDetails(0)).isEqualTo("it ended because service web was removed");

        notified.injected = List.of(finding("db", "backup-failed", Urgency.URGENCY_BROKEN, "failed").toBuilder()
                .setKey("backup/data").build());
        notified.run(120);
        notified.injected = List.of();
        notified.run(120);
        assertThat(notified.last().getDetails(0)).isEqualTo("it ended because volume data was removed");
    }

    @Test
    void aNodeThatDiedLongAgoDoesNotHideANewProblem() {
        cluster.availability("n2", Node.Availability.DRAIN).nodeDown("n1");
        assertThat(notified.run(900)).containsExactly("PROBLEM n1 node-down");

        cluster.create("v1", 1);
        assertThat(notified.run(90)).containsExactly("PROBLEM web nodes-not-in-use");
    }

    @Test
    void aProblemIsNotResolvedByBecomingTheConsequenceOfAnother() {
        cluster.availability("n2", Node.Availability.DRAIN).create("crash:1", 1);
        assertThat(notified.run(90)).hasSize(1);

        cluster.nodeDown("n1");
        assertThat(notified.run(300)).containsExactly("PROBLEM n1 node-down");
    }

    @Test
    void whatBreaksWithANodeIsListedInItsMessageAndEndsWithIt() {
        notified.injected = failingDomain();
        assertThat(notified.run(20)).isEmpty();
        cluster.nodeDown("n1");

        assertThat(notified.run(7200)).containsExactly("PROBLEM n1 node-down");
        assertThat(notified.last().getDetailsList()).containsExactly("affected: web", "service web: is failing");

        notified.changeLeader();
        cluster.nodeUp("n1");
        assertThat(notified.run(120)).containsExactly("RESOLVED n1 node-down");
        assertThat(notified.last().getDetailsList()).contains("still affected: web");
        notified.injected = List.of();
        assertThat(notified.run(900)).isEmpty();
    }

    @Test
    void laterConsequencesShareOneFollowUpAndAreAnnouncedIfTheyOutlastTheOutage() {
        cluster.nodeDown("n1");
        assertThat(notified.run(120)).containsExactly("PROBLEM n1 node-down");
        notified.injected = failingDomain();
        assertThat(notified.run(120)).isEmpty();
        notified.injected = List.of(failingDomain().getFirst(),
                finding("api", "domain-failing", Urgency.URGENCY_BROKEN, "is failing"));

        assertThat(notified.run(130)).containsExactly("PROBLEM n1 node-down");
        assertThat(notified.last().getDetailsList()).startsWith("affected: web, api");

        cluster.nodeUp("n1");
        notified.injected = failingDomain();
        assertThat(notified.run(310)).containsExactly("RESOLVED n1 node-down", "PROBLEM web domain-failing");
        notified.injected = List.of();
        assertThat(notified.run(60)).containsExactly("RESOLVED web domain-failing");
    }

    @Test
    void aBriefOutageHidesNothing() {
        notified.injected = failingDomain();
        assertThat(notified.run(30)).isEmpty();
        cluster.nodeDown("n1");
        assertThat(notified.run(40)).isEmpty();

        cluster.nodeUp("n1");
        assertThat(notified.run(5)).containsExactly("PROBLEM web domain-failing");
    }

    @Test
    void aServiceThatRecoveredFromAnOutageIsAnnouncedWhenItBreaksAgain() {
        cluster.nodeDown("n1");
        notified.injected = failingDomain();
        assertThat(notified.run(120)).containsExactly("PROBLEM n1 node-down");
        notified.injected = List.of();
        assertThat(notified.run(600)).isEmpty();

        notified.injected = failingDomain();
        assertThat(notified.run(70)).containsExactly("PROBLEM web domain-failing");
    }

    @Test
    void aCrashLoopIsNotResolvedByTheDeathOfItsNode() {
        cluster.availability("n2", Node.Availability.DRAIN).createGlobal("crash:1");
        assertThat(notified.run(90)).hasSize(1);

        cluster.nodeDown("n1");
        assertThat(notified.run(300)).containsExactly("PROBLEM n1 node-down");
    }

    @Test
    void aTaskWithoutANodeDoesNotHideTheCrashesOfTheOthers() {
        cluster.create("v1", 1).update(task -> {
            task.getPlacementBuilder().setMaxReplicas(1);
            return task;
        }).settleFor(20_000).scale(3);
        assertThat(notified.run(600)).containsExactly("PROBLEM web max-replicas-reached");

        List<String> sent = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            cluster.state().tasks().stream().filter(TaskStates::isRunning)
                    .forEach(task -> cluster.observe(task, TaskState.TASK_STATE_FAILED));
            sent.addAll(notified.run(10));
        }
        assertThat(sent).containsExactly("PROBLEM web task-failed");
    }

    @Test
    void aServiceWhoseTasksNeverFinishStartingIsAProblem() {
        cluster.create("hang:1", 3);

        assertThat(notified.run(600)).isEmpty();
        assertThat(notified.run(120)).containsExactly("PROBLEM web start-slow");
    }

    @Test
    void aPausedFailedUpdateIsOneProblem() {
        cluster.create("v1", 2).settleFor(10_000).update("crash:2");

        assertThat(notified.run(600)).containsExactly("PROBLEM web update-failed");
    }

    @Test
    void aCancelledMoveIsAProblem() throws Exception {
        MoveScenario volume = new MoveScenario();
        NotifiedScenario moved = new NotifiedScenario(volume.web);
        volume.moveTo("n2").report(VolumeResult.newBuilder().setError("disk full"));

        assertThat(moved.run(120)).containsExactly("PROBLEM web move-cancelled");
    }

    @Test
    void aMoveThatADeadNodeInterruptsIsPartOfItsMessage() throws Exception {
        MoveScenario volume = new MoveScenario();
        NotifiedScenario moved = new NotifiedScenario(volume.web);
        volume.moveTo("n2").web.nodeDown("n2");

        assertThat(moved.run(1800)).containsOnly("PROBLEM n2 node-down");
        assertThat(moved.last().getDetailsList()).contains("affected: web");
    }

    @Test
    void writesNothingWhileNothingChanges() {
        cluster.create("v1", 2).settle().scale(3);
        assertThat(notified.run(120)).isEmpty();
        assertThat(notified.writes).isZero();

        cluster.nodeDown("n1");
        assertThat(notified.run(120)).hasSize(1);
        notified.writes = 0;
        assertThat(notified.run(3600)).isEmpty();
        assertThat(notified.writes).isZero();
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            domain-failing,       URGENCY_BROKEN, 70, 2
            domain-failing,       URGENCY_BROKEN, 55, 0
            certificate-expiring, URGENCY_WAITS,  70, 2
            canary-waits,         URGENCY_WAITS,  70, 2
            update-paused,        URGENCY_WAITS,  70, 0
            probe-redirected,     URGENCY_NOTE,   70, 0
            """)
    void announcesWhatNeedsAnOperatorForAMinute(String cause, Urgency urgency, int seconds, int messages) {
        notified.injected = List.of(finding("web", cause, urgency, "text"));
        List<String> sent = new ArrayList<>(notified.run(seconds));
        notified.injected = List.of();
        sent.addAll(notified.run(120));

        assertThat(sent).hasSize(messages);
    }

    @Test
    void tracksEachCertificateAndAnnouncesItAgainWhenItBreaks() {
        Explanation unresolved =
                certificate("a.test", "domain-unresolved", Urgency.URGENCY_BROKEN);
        notified.injected = List.of(unresolved);
        assertThat(notified.run(90)).containsExactly("PROBLEM web domain-unresolved");

        notified.injected =
                List.of(unresolved, certificate("b.test", "certificate-expiring", Urgency.URGENCY_WAITS));
        assertThat(notified.run(90)).containsExactly("PROBLEM web certificate-expiring");

        notified.injected =
                List.of(unresolved, certificate("b.test", "certificate-failed", Urgency.URGENCY_WAITS));
        assertThat(notified.run(90)).isEmpty();

        notified.injected =
                List.of(unresolved, certificate("b.test", "certificate-failed", Urgency.URGENCY_BROKEN));
        assertThat(notified.run(90)).containsExactly("PROBLEM web certificate-failed");
    }

    @ParameterizedTest
    @CsvSource({"20, 10, 2", "120, 60, 4", "120, 300, 6", "300, 900, 8"})
    void sixHoursOfFlappingAreAFewMessages(int presentSeconds, int absentSeconds, int messages) {
        List<String> sent = new ArrayList<>();
        for (int elapsed = 0; elapsed < 6 * 3600; elapsed += presentSeconds + absentSeconds) {
            notified.injected = failingDomain();
            sent.addAll(notified.run(presentSeconds));
            notified.injected = List.of();
            sent.addAll(notified.run(absentSeconds));
        }
        sent.addAll(notified.run(3 * 3600));

        assertThat(sent).hasSize(messages).last().isEqualTo("RESOLVED web domain-failing");
        assertThat(NotificationQueue.ledger(cluster.state()).orElseThrow().getProblemsList()).isEmpty();
    }

    @Test
    void aNewLeaderContinuesTheMinuteAndWaitsBeforeItResolves() {
        notified.injected = failingDomain();
        assertThat(notified.run(50)).isEmpty();
        notified.changeLeader();
        assertThat(notified.run(15)).containsExactly("PROBLEM web domain-failing");

        notified.changeLeader();
        notified.injected = List.of();
        assertThat(notified.run(55)).isEmpty();
        notified.injected = failingDomain();
        assertThat(notified.run(300)).isEmpty();
    }

    @Test
    void manyProblemsAtOnceAreOneMessage() {
        notified.injected = IntStream.range(0, 700)
                .mapToObj(i -> finding("s" + i, "domain-failing", Urgency.URGENCY_BROKEN, "is failing")).toList();

        assertThat(notified.run(90)).containsExactly("PROBLEM cluster several");
        assertThat(notified.last().getSummary()).isEqualTo(ProblemTracker.MAX_PROBLEMS + " problems");
        assertThat(notified.last().getDetailsList()).startsWith("service s0: is failing").endsWith("and 488 more");
    }

    @ParameterizedTest
    @ValueSource(strings = {"crash:2", "bad:2"})
    void anAutomaticRollbackIsOneMessage(String image) {
        cluster.create("v1", 2).settleFor(10_000)
                .updatePolicy(policy -> policy.setFailureAction(UpdateConfig.FailureAction.ROLLBACK)).update(image);

        assertThat(notified.run(600)).containsExactly("ROLLBACK web rolled-back");
        assertThat(notified.last().getSummary()).startsWith("rolled back to revision 1: revision 2 failed");
    }

    @Test
    void aRollbackIsAnnouncedEvenIfTheNextUpdateFollowsAtOnce() {
        cluster.create("v1", 1).settleFor(10_000).update("v2").settleFor(10_000).rollback().update("v3");

        assertThat(notified.run(120)).containsExactly("ROLLBACK web rolled-back");
    }

    @Test
    void aFailedJobIsAProblem() {
        cluster.createJob("crash:1", 1, 1, RestartPolicy.Condition.NONE);

        assertThat(notified.run(600)).containsExactly("PROBLEM web not-restarted");
    }

    @Test
    void theQueueRetainsTheNewestNotifications() {
        for (int i = 0; i < 110; i++) {
            int round = i;
            notified.injected = IntStream.range(0, 5)
                    .mapToObj(n -> finding(round + "-" + n, "domain-failing", Urgency.URGENCY_BROKEN, "")).toList();
            notified.run(70);
        }

        Receiver receiver = NotificationQueue.receiver(cluster.state(), "ops").orElseThrow().getReceiver();
        long total = NotificationQueue.newest(cluster.state());
        assertThat(total).isGreaterThan(1000);
        assertThat(cluster.state().objects(KindCase.NOTIFICATION)).hasSize(NotificationQueue.MAX_LENGTH);
        assertThat(NotificationQueue.droppedBefore(receiver,
                NotificationQueue.next(cluster.state(), receiver).orElseThrow()))
                .isEqualTo(total - NotificationQueue.MAX_LENGTH);

        cluster.commit(
                NotificationQueue.putReceiver("ops", receiver.toBuilder().setSequence(total).build()).toBuilder());
        notified.run(5);
        assertThat(cluster.state().objects(KindCase.NOTIFICATION)).isEmpty();
    }
}

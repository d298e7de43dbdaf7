package dev.mure.manager.planning.storage.location;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Timestamps;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.explain.services.TaskProblem;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.v1.BindRecord;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.Explanation;
import dev.mure.v1.FailureKind;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.ObserveTask;
import dev.mure.v1.PathCopy;
import dev.mure.v1.PathSurvey;
import dev.mure.v1.Placement;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.SetNodeState;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the placement of tasks with bind mounts, and what users are told about it. */
class BindMountsTest {

    private static final String PATH = "/srv/db";

    private static UnaryOperator<TaskSpec.Builder> mounting(String path, boolean readOnly) {
        return spec -> spec.setContainer(spec.getContainer().toBuilder().addMounts(
                Mount.newBuilder().setType(Mount.Type.BIND).setSource(path).setTarget(path).setReadOnly(readOnly)));
    }

    private static UnaryOperator<TaskSpec.Builder> constrainedTo(String node) {
        return spec -> spec.setPlacement(Placement.newBuilder().addConstraints("node.hostname==" + node));
    }

    /** Returns three nodes and a service without replicas. Any other task would go to n1, and last to n3. */
    private static Scenario idle(String path) {
        Scenario web = Scenario.nodes(3).create("v1", 0).update(mounting(path, false));
        return web.commit(otherService("load", constrainedTo("n3"))).settle();
    }

    private static Mutation.Builder[] otherService(String name, UnaryOperator<TaskSpec.Builder> spec) {
        return new Mutation.Builder[]{
            Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId(name).setNumber(1)
                    .setTask(
                            spec.apply(TaskSpec.newBuilder().setContainer(ContainerSpec.newBuilder().setImage("v1"))))),
            Mutation.newBuilder().setPutService(Service.newBuilder().setId(name).setName(name).setRevision(1)
                    .setReplicated(ReplicatedMode.newBuilder().setReplicas(1)))};
    }

    static Scenario startOnN3(Scenario web) {
        return web.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE).scale(1)
                .settleFor(10_000).availability("n1", Node.Availability.ACTIVE)
                .availability("n2", Node.Availability.ACTIVE);
    }

    /** Stores one response per node: a kind, {@code nfs}, {@code file}, or the second at which the content changed. */
    static Scenario surveyed(Scenario web, String responses) {
        List<PathCopy> copies = new ArrayList<>();
        for (String response : responses.split(" ", -1)) {
            PathCopy.Builder copy = PathCopy.newBuilder().setPath(PATH).setNodeId("n" + (copies.size() + 1))
                    .setKind(PathCopy.Kind.CONTENT).setShared(response.equals("nfs")).setFile(response.equals("file"));
            if (Character.isDigit(response.charAt(0))) {
                copy.setChangedAt(Timestamps.fromSeconds(Long.parseLong(response)));
            } else if (!copy.getShared() && !copy.getFile()) {
                copy.setKind(PathCopy.Kind.valueOf(response));
            }
            copies.add(copy.build());
        }
        BindRecord.Builder record =
                BindRecords.of(web.state(), "web").toBuilder().setSurvey(PathSurveys.encode(copies, web.now()));
        BindRecords.store(web.state(), "web", record.build())
                .forEach(revision -> web.commit(Mutation.newBuilder().setPutRevision(revision)));
        return web;
    }

    /** Returns a service on n3 that may move, because n1 and n2 have older content. */
    private static Scenario withCopies() {
        return surveyed(startOnN3(idle(PATH)), "1 1 5");
    }

    private static Scenario reject(Scenario web, String path) {
        return observe(web, TaskStatus.newBuilder().setState(TaskState.TASK_STATE_REJECTED)
                .setFailure(FailureKind.FAILURE_KIND_INFRASTRUCTURE)
                .setError("invalid mount config for type \"bind\": bind source path does not exist: " + path));
    }

    private static Scenario observe(Scenario web, TaskStatus.Builder status) {
        Task task = web.newest(1);
        return web.commit(Mutation.newBuilder().setObserveTask(ObserveTask.newBuilder().setTaskId(task.getId())
                .setNodeId(task.getNodeId())
                .setSessionId(web.state().node(task.getNodeId()).orElseThrow().getSession().getId())
                .setStatus(status)));
    }

    private static List<String> departureEvents(Scenario web) {
        return web.events().stream().flatMap(event -> event.getAttributesList().stream()).map(Label::getValue)
                .filter(text -> text.contains(PATH)).toList();
    }

    static List<Explanation> explain(Scenario web) {
        return new Explanations(web.state(), web.now(), ManagerObservations.HEALTHY).of(web.service());
    }

    static String settledPlacement(Scenario web) {
        return web.settleFor(20_000).placement();
    }

    @ParameterizedTest
    @EnumSource(names = {"STOP_FIRST", "START_FIRST", "AUTO"})
    void staysThroughUpdatesRollbacksAndScalingWithoutAnyTaskHistory(UpdateConfig.Order order) {
        Scenario web = startOnN3(idle(PATH)).updatePolicy(policy -> policy.setOrder(order))
                .updateCluster(cluster -> cluster.setTaskHistoryLimit(0));
        surveyed(web, "9 EMPTY 1");

        assertThat(settledPlacement(web.update("v2"))).isEqualTo("1@n3");
        assertThat(settledPlacement(web.leaderChange().rollback())).isEqualTo("1@n3");
        web.scale(0).settle();
        for (int i = 3; i < 20; i++) {
            web.update("v" + i);
        }
        assertThat(
                RunData.locate(web.state(), web.service(), mounting(PATH, false).apply(TaskSpec.newBuilder()).build())
                        .nodeId())
                .isEqualTo("n3");
        assertThat(settledPlacement(web.scale(1))).isEqualTo("1@n3");
        assertThat(explain(web)).isEmpty();
    }

    @Test
    void theOrderAutoStopsFirstWhereTwoTasksDoNotFit() {
        Scenario web = startOnN3(idle(PATH).update(spec -> spec.addPorts(PortConfig.newBuilder()
                .setProtocol(PortConfig.Protocol.TCP).setTargetPort(80).setPublishedPort(8080)
                .setMode(PortConfig.PublishMode.HOST))));

        web.updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.AUTO)).update("v2");

        assertThat(settledPlacement(web)).isEqualTo("1@n3");
        assertThat(web.countRunning("v2")).isOne();
    }

    @Test
    void theSurveyOfALargeClusterIsSmallAndRetainsTheNewestCopy() {
        List<PathCopy> copies = new ArrayList<>();
        for (int node = 1; node <= 1_000; node++) {
            for (int path = 1; path <= 30; path++) {
                copies.add(PathCopy.newBuilder().setPath(PATH + path).setNodeId("%025d".formatted(node))
                        .setKind(PathCopy.Kind.CONTENT).setChangedAt(Timestamps.fromSeconds(node)).build());
            }
        }

        PathSurvey survey = PathSurveys.encode(copies, 0);

        assertThat(survey.getSerializedSize()).isLessThan(64 << 10);
        assertThat(PathSurveys.decode(survey, PATH + 30)).hasSize(1_000).contains(copies.getLast());
    }

    @Test
    void aRollbackReturnsToAPathThatAnUpdateHadRemoved() {
        Scenario web =
                startOnN3(idle(PATH)).update(spec -> spec.setContainer(spec.getContainer().toBuilder().clearMounts()));

        assertThat(settledPlacement(web)).isEqualTo("1@n1");
        assertThat(settledPlacement(web.rollbackTo(2))).isEqualTo("1@n3");
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILURE_KIND_APPLICATION", "FAILURE_KIND_INFRASTRUCTURE"})
    void staysThroughACrashLoop(FailureKind kind) {
        Scenario web = startOnN3(idle(PATH));
        for (int i = 0; i < 8; i++) {
            web.fail(1, TaskState.TASK_STATE_FAILED, kind);
            assertThat(web.placement()).isEqualTo("1@n3");
            assertThat(explain(web).toString()).doesNotContain("avoided");
            for (Task task : web.tasks(1)) {
                assertThat(new TaskProblem(web.state()).describe(task)).doesNotContain("avoided");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aJobFollowsTheServiceWhoseDirectoryItShares(boolean readOnly) {
        Scenario job = Scenario.nodes(2).commit(otherService("db", spec -> mounting(PATH, false).apply(spec)
                .setPlacement(Placement.newBuilder().setVolumesElsewhere(true)))).settle()
                .createJob("v1", 1, 1, RestartPolicy.Condition.NONE).update(mounting(PATH, readOnly));
        assertThat(settledPlacement(surveyed(job, "5 EMPTY"))).isEqualTo("1@n1");

        job.observe(1, TaskState.TASK_STATE_COMPLETE).availability("n1", Node.Availability.DRAIN).settle()
                .availability("n1", Node.Availability.ACTIVE);

        assertThat(settledPlacement(job.update("v2"))).isEqualTo("1@n2");
        assertThat(explain(job)).isEmpty();
    }

    @Test
    void waitsForAnEngineThatRestarts() {
        SetNodeState.Builder ready = SetNodeState.newBuilder().setNodeId("n3").setState(NodeState.NODE_STATE_READY);
        Scenario web = startOnN3(idle(PATH))
                .commit(Mutation.newBuilder().setSetNodeState(ready.clone().setMessage("the engine does not respond")));

        assertThat(settledPlacement(web.observe(1, TaskState.TASK_STATE_FAILED))).isEqualTo("1@");
        assertThat(settledPlacement(web.commit(Mutation.newBuilder().setSetNodeState(ready)))).isEqualTo("1@n3");
    }

    @Test
    void aJobRunsWhereItRanBefore() {
        Scenario job = Scenario.nodes(2).createJob("v1", 1, 1, RestartPolicy.Condition.NONE)
                .update(mounting(PATH, false)).settle();
        String node = job.newest(1).getNodeId();

        job.observe(1, TaskState.TASK_STATE_COMPLETE).commit(otherService("load", constrainedTo(node))).update("v2");

        assertThat(settledPlacement(job)).isEqualTo("1@" + node);
    }

    @ParameterizedTest
    @CsvSource({"/var/run/docker.sock, n1", "/home/me/agent.sock, n1", "/dev/dri, n1", "/etc/localtime, n1",
        "/proc, n1", "/, n1",
        "/etc/gitea/, n3", "/srv/acme.json, n3", "/tmp/project/data, n3", "/device-data, n3",
        "/srv/{{.Task.Slot}}, n3"})
    void onlyDataTiesATaskToItsNode(String path, String node) {
        assertThat(settledPlacement(startOnN3(idle(path)).update("v2"))).isEqualTo("1@" + node);
    }

    @Test
    void aSocketIsNoDataWhateverItsName() {
        assertThat(settledPlacement(startOnN3(surveyed(idle(PATH), "SPECIAL SPECIAL SPECIAL")).update("v2")))
                .isEqualTo("1@n1");
    }

    @ParameterizedTest
    @CsvSource({"MISSING MISSING EMPTY, 1, 1@n3", "EMPTY EMPTY 5, 1, 1@n3", "5 6 7, 1, 1@n3", "5 7 6, 1, 1@n2",
        "EMPTY MISSING KIND_UNSPECIFIED, 1, 1@n3", "nfs nfs nfs, 1, 1@n1", "EMPTY 5 6, 2, 1@n3 2@n2",
        "EMPTY EMPTY 5, 3, 1@n3 2@n1 3@n2", "MISSING MISSING 5, 2, 1@n3 2@n3"})
    void firstTasksPreferTheNodesThatHaveThePath(String responses, int replicas, String placement) {
        Scenario web = surveyed(idle(PATH), responses).scale(replicas);

        assertThat(settledPlacement(web)).isEqualTo(placement);
        assertThat(explain(web)).isEmpty();
    }

    @Test
    void aFailedFirstAttemptDoesNotLeadToAnEmptyDirectory() {
        Scenario web = surveyed(idle(PATH), "EMPTY EMPTY 5").scale(1)
                .fail(1, TaskState.TASK_STATE_FAILED, FailureKind.FAILURE_KIND_INFRASTRUCTURE);

        assertThat(settledPlacement(web)).isEqualTo("1@n3");
    }

    @Test
    void aFirstTaskThatCannotReachTheContentIsNoted() {
        Scenario web = startOnN3(surveyed(idle(PATH), "5 EMPTY EMPTY"));

        assertThat(explain(web)).singleElement().extracting(Explanation::getSummary)
                .isEqualTo("web.1 started on n3, but /srv/db on n1 did not move with it");
    }

    @Test
    void aFirstStartAwayFromTheContentIsReportedWhileItsReplacementWaitsThere() {
        Scenario web = surveyed(idle(PATH), "5 EMPTY MISSING").availability("n1", Node.Availability.DRAIN).scale(1);
        web.availability("n1", Node.Availability.ACTIVE).availability("n2", Node.Availability.DRAIN);
        assertThat(web.newest(1).getNodeId()).isEqualTo("n1");

        web.observe(web.oldest(1), TaskState.TASK_STATE_RUNNING);

        assertThat(departureEvents(web)).containsExactly("web.1 started on n2, but /srv/db on n1 did not move with it");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servicesThatShareAPathStartOnOneNode(boolean firstOnlyReads) {
        Scenario cluster = Scenario.nodes(3).commit(
                Stream.of(otherService("a", mounting(PATH, firstOnlyReads)), otherService("b", mounting(PATH, false)))
                        .flatMap(Stream::of).toArray(Mutation.Builder[]::new));
        cluster.settle().commit(otherService("c", mounting(PATH, true)));

        assertThat(cluster.state().tasks()).extracting(Task::getNodeId).containsExactly("n1", "n1", "n1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"drain", "death", "disk"})
    void movesWithANoteAndNeverReturnsToTheStaleCopyByItself(String event) {
        Scenario web = withCopies();
        switch (event) {
            case "drain" -> web.availability("n3", Node.Availability.DRAIN);
            case "death" -> web.nodeDown("n3");
            default -> web.reportConditions("n3", HostCondition.newBuilder()
                    .setDiskFault(HostCondition.DiskFault.getDefaultInstance()).build()).update("v2");
        }
        assertThat(settledPlacement(web)).isEqualTo("1@n1");

        web.availability("n3", Node.Availability.ACTIVE).nodeUp("n3").settle();
        assertThat(settledPlacement(surveyed(web, "1 EMPTY 5").update("v3"))).isEqualTo("1@n1");
        assertThat(explain(web)).singleElement()
                .extracting(Explanation::getUrgency, Explanation::getSummary, Explanation::getCommand)
                .containsExactly(Urgency.URGENCY_NOTE, "web.1 started on n1, but /srv/db on n3 did not move with it",
                        "mure service update --constraint-add node.hostname==n3 web");

        assertThat(settledPlacement(web.update(constrainedTo("n3")))).isEqualTo("1@n3");
        assertThat(explain(web)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShortStartElsewhereIsReportedOnceButNeedsNoNote(boolean startIsReportedFirst) {
        Scenario web = withCopies().updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST))
                .availability("n3", Node.Availability.DRAIN);
        ContainerStatus started = ContainerStatus.newBuilder().setStarted(true).build();
        if (startIsReportedFirst) {
            observe(web, TaskStatus.newBuilder().setState(TaskState.TASK_STATE_STARTING).setContainer(started));
        }
        web.failWith(1, started);

        assertThat(departureEvents(web)).containsExactly("web.1 started on n1, but /srv/db on n3 did not move with it",
                "web.1 fell back to its old task on n3, but /srv/db on n1 did not move with it");
        assertThat(explain(web).toString()).doesNotContain("did not move");
    }

    @Test
    void anUpdateThatAbandonsAStartElsewhereStaysWithTheOldTask() {
        Scenario web = withCopies().updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST))
                .availability("n3", Node.Availability.DRAIN).update("v2").observe(1, TaskState.TASK_STATE_READY);
        observe(web, TaskStatus.newBuilder().setState(TaskState.TASK_STATE_STARTING)
                .setContainer(ContainerStatus.newBuilder().setStarted(true)));

        web.availability("n3", Node.Availability.ACTIVE).update("v3");

        assertThat(settledPlacement(web)).isEqualTo("1@n3");
    }

    @Test
    void aDirectoryThatWasMovedByHandGetsNoNote() {
        Scenario web = surveyed(startOnN3(idle(PATH)).scale(0).settle(), "MISSING 5 MISSING");

        assertThat(settledPlacement(web.update(constrainedTo("n2")).scale(1))).isEqualTo("1@n2");
        assertThat(explain(web)).isEmpty();
    }

    @Test
    void theNodeOfARetryIsNotSaidToHaveTheData() {
        Scenario web = reject(idle(PATH).scale(1), PATH).advance(5_000);

        assertThat(web.placement()).isEqualTo("1@n2");
        assertThat(explain(web).getFirst().getCommand()).contains("node.hostname==NODE");
    }

    @Test
    void aForcedUpdateOrAWeekEndsTheNote() {
        Scenario web = withCopies().availability("n3", Node.Availability.DRAIN).settle();
        assertThat(explain(web).getFirst().getCommand()).startsWith("mure node update --availability active n3 && ");
        assertThat(explain(web.update(spec -> spec.setForceUpdate(1)).settleFor(20_000))).isEmpty();

        assertThat(explain(web.availability("n1", Node.Availability.DRAIN).settle())).hasSize(1);
        assertThat(explain(web.advance(TimeUnit.DAYS.toMillis(7)))).isEmpty();
    }

    @Test
    void waitsForARebootButNotForever() {
        Scenario web =
                withCopies().reportShutdown("n3", true).observe(1, TaskState.TASK_STATE_FAILED).nodeDown("n3");
        assertThat(settledPlacement(web.advance(200_000).leaderChange())).isEqualTo("1@");
        assertThat(explain(web).getFirst().getSummary())
                .startsWith("waiting for n3, which has the data of its bind mounts");
        assertThat(settledPlacement(web.reportShutdown("n3", false))).isEqualTo("1@n3");

        web.reportShutdown("n3", true).nodeDown("n3").advance(300_000);
        assertThat(settledPlacement(web)).isEqualTo("1@n1");
    }

    @Test
    void aPathOnNfsNeedsNeitherAWaitNorANote() {
        Scenario web = startOnN3(surveyed(idle(PATH), "nfs nfs nfs")).reportShutdown("n3", true).nodeDown("n3");

        assertThat(settledPlacement(web)).isEqualTo("1@n1");
        assertThat(explain(web)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"EMPTY nfs nfs, n2", "EMPTY nfs MISSING, n2", "EMPTY 5 nfs, n2", "EMPTY EMPTY nfs, n3"})
    void aTaskWhoseShareIsUnmountedFailsOverButNotToAnEmptyMountPoint(String responses, String node) {
        Scenario web = surveyed(startOnN3(idle(PATH)), responses).availability("n2", Node.Availability.PAUSE)
                .availability("n1", Node.Availability.PAUSE).observe(1, TaskState.TASK_STATE_FAILED);
        web.availability("n1", Node.Availability.ACTIVE).availability("n2", Node.Availability.ACTIVE);

        assertThat(settledPlacement(reject(web, PATH))).isEqualTo("1@" + node);
    }

    @ParameterizedTest
    @ValueSource(strings = {"5 EMPTY nfs", "nfs nfs 5"})
    void anUpdateDoesNotSwitchBetweenAShareAndALocalCopy(String responses) {
        assertThat(settledPlacement(surveyed(startOnN3(idle(PATH)), responses).update("v2"))).isEqualTo("1@n3");
    }

    private static Scenario piledOnN3(Scenario web) {
        return web.availability("n1", Node.Availability.PAUSE).availability("n2", Node.Availability.PAUSE).scale(2)
                .settleFor(10_000).availability("n2", Node.Availability.ACTIVE).advance(300_000);
    }

    @ParameterizedTest
    @CsvSource({"nfs nfs nfs, STOP_FIRST, 1", "file file file, START_FIRST, 1",
        "SPECIAL SPECIAL SPECIAL, STOP_FIRST, 1",
        "SPECIAL SPECIAL SPECIAL, STOP_FIRST, 2", "SPECIAL SPECIAL SPECIAL, START_FIRST, 2"})
    void oneForcedUpdateSpreadsAPileFromABusyNode(String responses, UpdateConfig.Order order, int parallelism) {
        Scenario web = piledOnN3(surveyed(idle(PATH), responses))
                .updatePolicy(
                        policy -> policy.setOrder(order).setParallelism(Share.newBuilder().setCount(parallelism)));
        assertThat(explain(web)).extracting(Explanation::getCommand).containsExactly("mure service update --force web");

        assertThat(settledPlacement(web.update(spec -> spec.setForceUpdate(1)))).isEqualTo("1@n2 2@n3");
        assertThat(explain(web)).isEmpty();
    }

    @Test
    void aPileOnADirectoryIsExplainedUntilTheMountIsReadOnly() {
        Scenario web = piledOnN3(surveyed(idle(PATH), "5 5 5"));
        assertThat(explain(web)).extracting(Explanation::getSummary)
                .containsExactly("all 2 replicas run on n3, because they may write to /srv/db there");
        assertThat(explain(web).getFirst().getStep()).contains(":ro");

        web.update(
                spec -> mounting(PATH, true).apply(spec.setContainer(spec.getContainer().toBuilder().clearMounts())));

        assertThat(settledPlacement(web)).isEqualTo("1@n2 2@n3");
    }

    @Test
    void aPileThatAConstraintAsksForIsNoProblem() {
        assertThat(explain(piledOnN3(surveyed(idle(PATH), "5 5 5").update(constrainedTo("n3"))))).isEmpty();
    }

    private static Scenario startFirstWithLimit(int perNode) {
        return idle(PATH).update(spec -> spec.setPlacement(Placement.newBuilder().setMaxReplicas(perNode)))
                .updatePolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST))
                .rollbackPolicy(policy -> policy.setOrder(UpdateConfig.Order.START_FIRST));
    }

    @ParameterizedTest
    @CsvSource({"EMPTY MISSING 5, 1, n3, STOP_FIRST", "EMPTY EMPTY KIND_UNSPECIFIED, 1, n3, STOP_FIRST",
        "MISSING MISSING file, 1, n3, STOP_FIRST", "EMPTY EMPTY nfs, 1, n3, STOP_FIRST",
        "EMPTY EMPTY 5, 2, n3, START_FIRST", "EMPTY 4 5, 1, n2, START_FIRST", "EMPTY EMPTY EMPTY, 1, n1, START_FIRST",
        "nfs nfs nfs, 1, n1, START_FIRST"})
    void anUpdateStopsFirstRatherThanLeaveTheOnlyContent(String responses, int perNode, String node,
            UpdateConfig.Order order) {
        Scenario web = surveyed(startOnN3(startFirstWithLimit(perNode)), responses).update("v2");

        assertThat(web.rollout().getSlots(0).getOrder()).isEqualTo(order);
        assertThat(settledPlacement(web.leaderChange())).isEqualTo("1@" + node);
        assertThat(web.countRunning("v2")).isOne();
    }

    @Test
    void aSurveyFromBeforeTheFirstStartDoesNotShowThatTheDirectoryIsEmpty() {
        Scenario web = startOnN3(surveyed(startFirstWithLimit(1), "EMPTY EMPTY EMPTY"));

        assertThat(settledPlacement(web.rotateSecret("s1"))).isEqualTo("1@n3");
    }

    @ParameterizedTest
    @ValueSource(strings = {"v2", "crash", "hang", "bad"})
    void aRollbackOrAnotherUpdateAtAnyMomentStaysInPlace(String image) {
        for (int steps = 0; steps < 16; steps++) {
            Scenario web = surveyed(startOnN3(startFirstWithLimit(1)), "EMPTY EMPTY 5");
            long good = web.service().getRevision();
            web.update(image).runAgentSteps(steps / 2);

            assertThat(settledPlacement(steps % 2 == 0 ? web.rollbackTo(good) : web.update("v3"))).isEqualTo("1@n3");
            assertThat(web.countRunning(steps % 2 == 0 ? "v1" : "v3")).isOne();
            assertThat(departureEvents(web)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void slotsThatAreUpdatedTogetherStayInPlaceWithinTheBudget(int perNode) {
        Scenario web = surveyed(piledOnN3(startFirstWithLimit(perNode)), "EMPTY EMPTY 5").maxUnavailable(1)
                .updatePolicy(policy -> policy.setParallelism(Share.newBuilder().setCount(2))).update("v2");

        while (web.stepThroughUpdate()) {
            assertThat(web.countRunning("v1") + web.countRunning("v2")).isPositive();
        }

        assertThat(settledPlacement(web)).isEqualTo("1@n3 2@n3");
        assertThat(web.countRunning("v2")).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReservationOrAHostPortAlsoKeepsAnUpdateInPlace(boolean hostPort) {
        Scenario web = startFirstWithLimit(0);
        for (String node : List.of("n1", "n2", "n3")) {
            web.report(node, description -> description.setMemoryBytes(100));
        }
        web.update(spec -> {
            if (hostPort) {
                spec.addPortsBuilder().setProtocol(PortConfig.Protocol.TCP).setTargetPort(80).setPublishedPort(8080)
                        .setMode(PortConfig.PublishMode.HOST);
            } else {
                spec.getResourcesBuilder().getReservationsBuilder().setMemoryBytes(60);
            }
            return spec;
        });

        assertThat(settledPlacement(surveyed(startOnN3(web), "EMPTY EMPTY 5").update("v2"))).isEqualTo("1@n3");
        assertThat(web.countRunning("v2")).isOne();
    }

    @Test
    void anUpdateInPlaceWaitsForItsDrainedNode() {
        Scenario web = surveyed(startOnN3(startFirstWithLimit(1)), "EMPTY EMPTY 5").update("v2");

        assertThat(web.availability("n3", Node.Availability.DRAIN).settleFor(20_000).countRunning("v2")).isZero();
        assertThat(settledPlacement(web.availability("n3", Node.Availability.ACTIVE))).isEqualTo("1@n3");
        assertThat(web.countRunning("v2")).isOne();
    }

    @Test
    void rejectionsAreNoProblemOnceTheSlotRuns() {
        Scenario web = idle("/etc/localtime").update(mounting(PATH, false)).scale(1);
        reject(reject(web, PATH).advance(5_000), PATH);
        assertThat(explain(web).getFirst().toString()).contains("the node that has the data of /srv/db")
                .doesNotContain("mkdir", "localtime");

        assertThat(settledPlacement(web)).isEqualTo("1@n3");
        assertThat(explain(web)).isEmpty();
    }

    @Test
    void theAdviceForAMissingPathLeadsToTheData() {
        Scenario web = reject(surveyed(idle(PATH), "MISSING EMPTY 5").update(constrainedTo("n1")).scale(1), PATH);

        assertThat(explain(web).getFirst().getCommand())
                .isEqualTo(
                        "mure service update --constraint-rm node.hostname==n1 --constraint-add node.hostname==n3 web");
    }

    @Test
    void aPathThatHasVanishedDoesNotLeadToAnotherCopy() {
        Scenario web = surveyed(startOnN3(idle(PATH)), "1 EMPTY MISSING").observe(1, TaskState.TASK_STATE_FAILED);

        assertThat(reject(web, PATH).advance(30_000).placement()).isEqualTo("1@n3");
        assertThat(explain(web).getFirst().getStep()).contains("restore it there");
        assertThat(explain(web).getFirst().getCommand()).isEmpty();
    }
}

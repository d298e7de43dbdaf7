package dev.mure.manager.operations.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.CreateRunRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.RunOptions;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the job of a one-off task with the planners, from its creation to its removal. */
class CreateRunTest {
    private static final RunOptions EXCLUSIVE = RunOptions.getDefaultInstance();

    private final Scenario cluster = Scenario.nodes(2).agentFeatureLevel("n1", FeatureLevel.CURRENT)
            .agentFeatureLevel("n2", FeatureLevel.CURRENT);

    /** Creates the service {@code web} with one mount: {@code name} or {@code /path}, and optionally {@code :ro}. */
    private Scenario createWeb(String data, int replicas) {
        TaskSpec.Builder spec = TaskSpec.newBuilder();
        spec.getContainerBuilder().setImage("v1").setHostname("web").addEnv("WHO={{.Service.Name}}.{{.Task.Slot}}")
                .addLabels(Label.newBuilder().setKey("traefik.enable").setValue("true"))
                .addMountsBuilder().setSource(data.replace(":ro", "")).setTarget("/data")
                .setType(data.startsWith("/") ? Mount.Type.BIND : Mount.Type.VOLUME).setReadOnly(data.endsWith(":ro"));
        spec.addPreStopBuilder().addCommand("hand-over");
        spec.addPortsBuilder().setTargetPort(80).setPublishedPort(8080).setMode(PortConfig.PublishMode.HOST);
        return cluster.commit(
                Mutation.newBuilder().setPutRevision(Revision.newBuilder().setServiceId("web").setNumber(1)
                        .setTask(spec).setImageDigest("sha256:abc")),
                Mutation.newBuilder().setPutService(Service.newBuilder().setId("web").setName("web").setRevision(1)
                        .addLabels(Label.newBuilder().setKey("com.docker.stack.namespace").setValue("shop"))
                        .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas))))
                .settle();
    }

    private void commit(Decision<?> decision) throws RejectedException {
        cluster.commit(decision.decide(cluster.state(), cluster.now()).mutations().stream().map(Mutation::toBuilder)
                .toArray(Mutation.Builder[]::new));
    }

    private Task run(String id, RunOptions options) throws RejectedException {
        commit(new CreateRun(id, id, CreateRunRequest.newBuilder().setService("web").setRun(options).build()));
        return task(id);
    }

    private Task task(String id) {
        return cluster.state().task(id).orElseThrow();
    }

    private List<Explanation> problems() {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    private static RunOptions options(String flag) {
        return RunOptions.newBuilder().setShareVolumes(flag.equals("share")).setNoVolumes(flag.equals("omit")).build();
    }

    @Test
    void hasTheServicesImageAndTemplateValuesButNoTrafficAndNoStack() throws RejectedException {
        createWeb("pg-{{.Task.Slot}}", 1);
        Task task = run("r1", options("share"));
        TaskSpec spec = ExpandedSpec.of(cluster.state(), task);

        assertThat(task.getNodeId()).isEqualTo(cluster.newest(1).getNodeId());
        assertThat(spec.getContainer().getEnvList()).containsExactly("WHO=web.1");
        assertThat(spec.getContainer().getMounts(0).getSource()).isEqualTo("pg-1");
        assertThat(spec.getContainer().getHealth().getTestList()).containsExactly("NONE");
        assertThat(spec.getContainer().getLabelsList()).isEmpty();
        assertThat(spec.getContainer().getHostname()).isEmpty();
        assertThat(spec.getPortsList()).isEmpty();
        assertThat(spec.getPreStopList()).isEmpty();
        assertThat(cluster.state().revision("r1", 1).orElseThrow().getImageDigest()).isEqualTo("sha256:abc");
        assertThat(cluster.state().service("r1").orElseThrow().getLabelsList()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"pg, 1, share", "pg, 1, omit", "pg:ro, 1, none", "pg, 0, none", "/srv:ro, 1, none", "/srv, 1, share",
        "/srv, 0, none"})
    void startsUnlessItWouldShareDataUnasked(String data, int replicas, String flag) throws RejectedException {
        createWeb(data, replicas);
        assertThat(EffectiveTaskState.mayBeRunning(cluster.state(), run("r1", options(flag)))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"pg, volume pg", "/srv, /srv", "pg-{{.Service.Name}}, volume pg-web"})
    void refusesDataThatARunningTaskUses(String data, String description) {
        createWeb(data, 1);
        assertThatThrownBy(() -> run("r1", EXCLUSIVE)).hasMessageStartingWith("web.1 uses " + description + ": ");
    }

    @Test
    void followsTheDataOfAStoppedServiceAndKeepsOthersOffIt() throws RejectedException {
        cluster.availability("n1", Node.Availability.PAUSE);
        createWeb("pg", 1).availability("n1", Node.Availability.ACTIVE).scale(0).settle();
        List<NamedObject> volumes = cluster.state().objects(NamedObject.KindCase.VOLUME);

        assertThat(run("r1", EXCLUSIVE).getNodeId()).isEqualTo("n2");
        cluster.settle();
        assertThat(cluster.state().objects(NamedObject.KindCase.VOLUME)).isEqualTo(volumes);
        assertThatThrownBy(() -> run("r2", EXCLUSIVE)).hasMessageContaining("web-run-r1, started by 'mure run', uses");

        assertThat(cluster.scale(1).settle().advance(600_000).leaderChange().slot(1)).isEqualTo("v1 ready/ready");
        assertThat(problems()).singleElement().asString().contains("mure service rm web-run-r1");

        assertThat(cluster.observe(task("r1"), TaskState.TASK_STATE_SHUTDOWN).slot(1)).isEqualTo("v1 running/ready");
        assertThat(cluster.state().service("r1")).isEmpty();
    }

    @Test
    void waitsForATaskThatIsStopping() throws RejectedException {
        Task old = createWeb("pg", 1).newest(1);
        cluster.scale(0);
        assertThat(run("r1", EXCLUSIVE).getDesired().getState()).isEqualTo(TaskState.TASK_STATE_READY);

        cluster.observe(old, TaskState.TASK_STATE_SHUTDOWN);
        assertThat(task("r1").getDesired().getState()).isEqualTo(TaskState.TASK_STATE_RUNNING);
    }

    @Test
    void aVolumeThatItCreatesBelongsToTheService() throws RejectedException {
        createWeb("pg", 0).availability("n1", Node.Availability.PAUSE);
        run("r1", EXCLUSIVE);
        cluster.shutDownWith(task("r1"), ContainerStatus.newBuilder().setId("c1").build());

        assertThat(cluster.availability("n1", Node.Availability.ACTIVE).scale(1).newest(1).getNodeId()).isEqualTo("n2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ended", "failed", "node down", "service removed"})
    void isRemovedWithoutItsClient(String event) throws RejectedException {
        createWeb("pg:ro", 0);
        Task task = run("r1", EXCLUSIVE);
        cluster.settle().leaderChange();
        switch (event) {
            case "ended" -> cluster.observe(task, TaskState.TASK_STATE_SHUTDOWN);
            case "failed" -> cluster.observe(task, TaskState.TASK_STATE_FAILED);
            case "node down" -> cluster.nodeDown(task.getNodeId()).nodeUp(task.getNodeId());
            default -> commit(new RemoveService("web"));
        }
        assertThat(cluster.settle().state().service("r1")).isEmpty();
        assertThat(problems()).isEmpty();
    }

    private Task runOfScenariosService() throws RejectedException {
        commit(new CreateRun("r1", "r1",
                CreateRunRequest.newBuilder().setService(cluster.service().getId()).setRun(EXCLUSIVE).build()));
        return task("r1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"running", "completed", "global"})
    void runsBesideAJobWithoutAffectingIt(String kind) throws RejectedException {
        if (kind.equals("global")) {
            cluster.createGlobalJob("v1");
        } else {
            cluster.createJob("v1", 1, 1, RestartPolicy.Condition.ON_FAILURE);
        }
        cluster.runAgentSteps(10);
        if (kind.equals("completed")) {
            cluster.observe(1, TaskState.TASK_STATE_COMPLETE);
        }
        Service job = cluster.service();
        List<Task> tasks = cluster.state().tasksOfService(job.getId());

        Task task = runOfScenariosService();
        assertThat(EffectiveTaskState.mayBeRunning(cluster.state(), task)).isTrue();
        assertThat(cluster.state().tasksOfService("r1")).hasSize(1);
        cluster.observe(task, TaskState.TASK_STATE_SHUTDOWN);
        assertThat(cluster.state().service("r1")).isEmpty();
        assertThat(cluster.service()).isEqualTo(job);
        assertThat(cluster.state().tasksOfService(job.getId())).isEqualTo(tasks);
    }

    @Test
    void hasTheServicesPushedImage() throws RejectedException {
        cluster.create("v1", 0).update(spec -> {
            spec.getContainerBuilder().setPushedImage("sha256:abc");
            return spec;
        }).settle();
        Task task = runOfScenariosService();

        assertThat(EffectiveTaskState.mayBeRunning(cluster.state(), task)).isTrue();
        assertThat(ExpandedSpec.of(cluster.state(), task).getContainer().getPushedImage()).isEqualTo("sha256:abc");
    }

    @Test
    void finishesOnADrainedNode() throws RejectedException {
        createWeb("pg", 0);
        String node = run("r1", EXCLUSIVE).getNodeId();
        cluster.settle().availability(node, Node.Availability.DRAIN).advance(600_000);
        assertThat(EffectiveTaskState.mayBeRunning(cluster.state(), task("r1"))).isTrue();
    }

    @Test
    void isNotGivenToOlderAgentsAndIsRemovedIfItCannotStart() throws RejectedException {
        createWeb("pg", 0).agentFeatureLevel("n1", 14).agentFeatureLevel("n2", 14);
        assertThat(run("r1", EXCLUSIVE).getStatus().getError()).contains("n1 is held, because its agent is too old");
        assertThat(problems()).extracting(Explanation::getName).containsExactly("n1", "n2");
        assertThat(cluster.advance(61_000).state().service("r1")).isEmpty();
    }
}

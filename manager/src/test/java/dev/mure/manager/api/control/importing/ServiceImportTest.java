package dev.mure.manager.api.control.importing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.control.importing.ImportCalls.AdvanceImport;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.ImportService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.planning.Scenario;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.planning.traffic.ServiceRoutes;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Arrival;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.Explanation;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ImportView;
import dev.mure.v1.ImportView.Progress;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.PlanImportRequest;
import dev.mure.v1.PlanImportResponse;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Tests the import of a service from a Docker Swarm. */
class ServiceImportTest {

    private static final String ID = "imported";

    private final Scenario cluster = Scenario.nodes(3);

    private static ServiceSpec.Builder db(String image, int replicas) {
        ServiceSpec.Builder spec =
                ServiceSpec.newBuilder().setName("db").setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas));
        spec.getTaskBuilder().getContainerBuilder().setImage(image);
        return spec;
    }

    private static Arrival arrivalOn(String... nodes) {
        return Arrival.newBuilder().setSwarmServiceId("s1").addAllNodeIds(List.of(nodes)).build();
    }

    private void create(ServiceSpec.Builder spec, String... nodes) throws RejectedException {
        decide(new ImportService(
                new CreateService(ID, spec.build(), new RequestLogin(Optional.empty()), ResolvedImage.NONE),
                arrivalOn(nodes)));
    }

    private void advance(Arrival.Phase phase) throws RejectedException {
        decide(new AdvanceImport(List.of(ID), phase));
    }

    private void decide(Decision<?> decision) throws RejectedException {
        cluster.commit(decision.decide(cluster.state(), cluster.now()).mutations().stream().map(Mutation::toBuilder)
                .toArray(Mutation.Builder[]::new));
    }

    private ImportView view() {
        return new ImportViews(cluster.state()).of(cluster.state().service(ID).orElseThrow());
    }

    /** Returns the node of each slot whose task is in the given state. */
    private List<String> nodesWithTaskIn(TaskState state) {
        return Slot.existingOf(cluster.state(), ID).stream().flatMap(slot -> slot.desiredTasks().stream())
                .filter(task -> task.getStatus().getState() == state).map(Task::getNodeId).toList();
    }

    @Test
    void preparesSlotsOnTheirSwarmNodesAndHoldsThemUntilStarted() throws RejectedException {
        create(db("db:1", 3), "n3", "n3", "n2");
        assertThat(view().getProgress()).isEqualTo(Progress.UNDER_WAY);
        cluster.settleFor(60_000).leaderChange().settle();
        assertThat(nodesWithTaskIn(TaskState.TASK_STATE_READY)).containsExactly("n3", "n3", "n2");
        assertThat(view().getProgress()).isEqualTo(Progress.GOOD);

        advance(Arrival.Phase.STARTED);
        cluster.settle();
        assertThat(nodesWithTaskIn(TaskState.TASK_STATE_RUNNING)).containsExactly("n3", "n3", "n2");
        assertThat(view().getProgress()).isEqualTo(Progress.UP);
        cluster.settleFor(6_000);
        assertThat(view().getProgress()).isEqualTo(Progress.GOOD);

        advance(Arrival.Phase.DONE);
        cluster.nodeDown("n2").settleFor(60_000);
        assertThat(view().getArrival().getNodeIdsList()).containsExactly("n3", "n3", "n1");
    }

    private List<Explanation> explain() {
        return new Explanations(cluster.state(), cluster.now(), ManagerObservations.HEALTHY).all();
    }

    private void assertExplained(String cause, Urgency urgency) {
        assertThat(explain()).extracting(Explanation::getName, Explanation::getCause, Explanation::getUrgency)
                .containsExactly(tuple("db", cause, urgency));
    }

    @Test
    void explainsAnImportThatStopsAdvancing() throws RejectedException {
        ServiceSpec.Builder spec = db("db:1", 2);
        spec.getTaskBuilder().getContainerBuilder().setStopGracePeriod(Durations.fromSeconds(60));
        create(spec, "n1", "n2");
        cluster.advance(120_000);
        assertThat(explain()).as("still preparing").extracting(Explanation::getCause).contains("import-running");
        cluster.settleFor(80_000);
        assertExplained("import-running", Urgency.URGENCY_NOTE);
        cluster.leaderChange().settleFor(15_000);
        assertExplained("import-interrupted", Urgency.URGENCY_BROKEN);
        assertThat(explain().getFirst().getCommand()).isEqualTo("mure import --from unix:///var/run/docker.sock db");

        advance(Arrival.Phase.STARTED);
        cluster.settleFor(10_000);
        assertExplained("import-running", Urgency.URGENCY_NOTE);
        cluster.settleFor(30_000);
        assertExplained("import-interrupted", Urgency.URGENCY_WAITS);

        advance(Arrival.Phase.DONE);
        assertThat(explain()).isEmpty();
    }

    @Test
    void advisesTheRecordedOptions() throws RejectedException {
        CreateService creation =
                new CreateService(ID, db("db:1", 1).build(), new RequestLogin(Optional.empty()), ResolvedImage.NONE);
        Arrival arrival = arrivalOn("n1").toBuilder()
                .addAllCommandOptions(List.of("--from", "unix:///run/old engine.sock", "--force")).build();
        assertThatThrownBy(
                () -> decide(new ImportService(creation, arrival.toBuilder().addCommandOptions("a\nb").build())))
                .hasMessageContaining("command options");

        decide(new ImportService(creation, arrival));

        assertThat(explain().getFirst().getCommand())
                .isEqualTo("mure import --from 'unix:///run/old engine.sock' --force db");
    }

    @Test
    void holdsAGlobalServiceToo() throws RejectedException {
        create(db("db:1", 0).setGlobal(GlobalMode.getDefaultInstance()), "n1", "n2", "n3");
        cluster.settleFor(60_000);
        assertThat(nodesWithTaskIn(TaskState.TASK_STATE_READY)).hasSize(3);
    }

    @Test
    void opensPortsOnlyAfterTheSwarmReleasesThem() throws RejectedException {
        create(db("db:1", 1).setEndpoint(
                EndpointSpec.newBuilder().addPorts(IngressPort.newBuilder().setTargetPort(80).setPublishedPort(8080))),
                "n1");
        assertThat(ServiceRoutes.of(cluster.state(), ID).orElseThrow().getPortsList()).isEmpty();
        advance(Arrival.Phase.STARTED);
        assertThat(ServiceRoutes.of(cluster.state(), ID).orElseThrow().getPortsList()).hasSize(1);
    }

    @Test
    void slotWaitsForItsDataEvenIfItNeverRanInMure() throws RejectedException {
        ServiceSpec.Builder spec = db("db:1", 1);
        spec.getTaskBuilder().getContainerBuilder()
                .addMounts(Mount.newBuilder().setSource("data-{{.Task.Slot}}").setTarget("/data"));
        create(spec, "n2");
        cluster.settle().nodeDown("n2");
        advance(Arrival.Phase.STARTED);
        advance(Arrival.Phase.DONE);
        cluster.settleFor(60_000);
        assertThat(nodesWithTaskIn(TaskState.TASK_STATE_RUNNING)).isEmpty();
        cluster.nodeUp("n2").settleFor(60_000);
        assertThat(nodesWithTaskIn(TaskState.TASK_STATE_RUNNING)).containsExactly("n2");
    }

    @Test
    void prepareFailureFailsTheImportWhileTheSwarmStillServes() throws RejectedException {
        create(db("bad:1", 1), "n1");
        cluster.settle();
        assertThat(view().getProgress()).isEqualTo(Progress.FAILED);
        assertThat(view().getMessage()).startsWith("db.1: ");
    }

    @Test
    void crashLoopFailsTheImportButASingleCrashDoesNot() throws RejectedException {
        create(db("crash:1", 1), "n1");
        advance(Arrival.Phase.STARTED);
        cluster.settleFor(10_000);
        assertThat(view().getProgress()).isEqualTo(Progress.UNDER_WAY);
        cluster.settleFor(90_000);
        assertThat(view().getProgress()).isEqualTo(Progress.FAILED);
    }

    @Test
    void heldServiceRejectsUpdatesAndCompletion() throws RejectedException {
        create(db("db:1", 1), "n1");
        UpdateServiceRequest update = UpdateServiceRequest.newBuilder().setService(ID).setSpec(db("db:2", 1))
                .setSpecVersion(cluster.state().service(ID).orElseThrow().getSpecVersion()).build();
        assertThatThrownBy(() -> decide(new UpdateService(update, ResolvedImage.NONE)))
                .hasMessageContaining("being imported from Docker Swarm");
        assertThatThrownBy(() -> advance(Arrival.Phase.DONE)).hasMessageContaining("is held");
    }

    @Test
    void dryRunAppliesPlannedLabelsAndListsEveryRejection() throws RejectedException {
        create(db("db:1", 1), "n1");
        ServiceSpec.Builder east = db("db:1", 1);
        east.getTaskBuilder().getPlacementBuilder().addConstraints("node.labels.zone==east");
        AtomicInteger ids = new AtomicInteger();
        PlanImportResponse plan = new ImportDryRun(cluster.state(), cluster.now(), () -> "id" + ids.incrementAndGet())
                .run(PlanImportRequest.newBuilder()
                        .addNodes(UpdateNodeRequest.newBuilder().setNode("n1")
                                .addAddLabels(Label.newBuilder().setKey("zone").setValue("east")))
                        .addServices(CreateServiceRequest.newBuilder().setSpec(east).setArrival(arrivalOn("n1")))
                        .addServices(
                                CreateServiceRequest.newBuilder().setSpec(east.setName("far"))
                                        .setArrival(arrivalOn("n2")))
                        .addServices(
                                CreateServiceRequest.newBuilder().setSpec(east.setName("lost"))
                                        .setArrival(arrivalOn("n9")))
                        .build());
        assertThat(plan.getRefusalsList()).satisfiesExactly(
                line -> assertThat(line).startsWith("far: ")
                        .contains("does not meet the constraint node.labels.zone==east"),
                line -> assertThat(line).isEqualTo("lost: arrival: no node has the id n9"));
    }
}

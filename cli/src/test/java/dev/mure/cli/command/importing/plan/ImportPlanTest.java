package dev.mure.cli.command.importing.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.ByteString;
import dev.mure.docker.swarm.SwarmNode;
import dev.mure.v1.Arrival;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.IngressPort;
import dev.mure.v1.Label;
import dev.mure.v1.Network;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.ReplicatedJobMode;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.UpdateNodeRequest;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests which services an import plan moves to Mure, and the blockers and risks that it reports. */
class ImportPlanTest {

    private final ImportFixture sides = new ImportFixture();

    private static Arguments row(String line, Consumer<ImportFixture> given) {
        return arguments(line, given);
    }

    static Stream<Arguments> obstacles() {
        return Stream.of(
                row("mure secret create --label 'of=the shop' key FILE", sides -> sides.file("Secret")),
                row("node h2 has tasks, but no Mure agent", sides -> sides.nodes.remove(1)),
                row("node h2 has tasks, but no Mure agent", sides -> sides.nodes.get(1).clearDescription()),
                row("node h2 has tasks, but no Mure agent", sides -> sides.nodes.get(1).setState(NodeState.NODE_STATE_DOWN)),
                row("mure node update --availability active h2",
                        sides -> sides.nodes.get(1).setAvailability(Node.Availability.PAUSE)),
                row("node h2 is down in the swarm",
                        sides -> sides.swarmNodes.set(1,
                                new SwarmNode("s2", "h2", false, "active", List.of(), List.of()))),
                row("db: 0 of 1 tasks run", sides -> sides.tasks("failed", "s2")),
                row("db: its update in the swarm is still in progress", sides -> sides.set("UpdateStatus.State", "paused")),
                row("db: this job is running", sides -> sides.set("Spec.Mode", "{ReplicatedJob: {}}")),
                row("network lan has the driver macvlan", sides -> sides.in("macvlan", "lan")),
                row("only one of the two is internal",
                        sides -> sides.in("overlay", "shop").ownNetworks.put("shop",
                                Network.newBuilder().setInternal(true).build())),
                row("db: was moved, but is running in the swarm again", sides -> sides.imported(Arrival.Phase.DONE, "m2")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void obstacles(String line, Consumer<ImportFixture> given) {
        given.accept(sides);
        assertThat(sides.plan().findings().blockers(true)).singleElement().asString().contains(line);
    }

    @Test
    void servicesThatMureCannotRunDoNotBlockTheRest() throws Exception {
        sides.service("phone", "s1").in("overlay", "voice").unreadable();
        sides.service("portal", "s1").in("overlay", "voice");
        sides.service("camera", "s1").in("macvlan", "lan");
        sides.service("odd", "s1").container("Healthcheck", "{Test: [curl]}");
        sides.service("plain", "s1").in("bridge", "bridge");

        ImportPlan plan = sides.plan();

        assertThat(plan.findings().blockers(false)).isEmpty();
        assertThat(plan.steps()).flatMap(ImportStep::services).map(request -> request.getSpec().getName())
                .containsExactly("db", "plain");
        assertThat(plan.steps()).flatMap(ImportStep::networks).isEmpty();
        assertThat(plan.findings().notes(false)).satisfiesExactly(
                note -> assertThat(note).contains("macvlan").endsWith("staying in the swarm: camera"),
                note -> assertThat(note).contains("not a kind of check").endsWith("staying in the swarm: odd"),
                note -> assertThat(note).contains("shared with phone").endsWith("staying in the swarm: portal"),
                note -> assertThat(note).startsWith("phone: Mure cannot read its spec: "));
        assertThat(sides.plan("db").findings().blockers(false)).isEmpty();
        assertThat(sides.plan("db", "phone").findings().blockers(true)).singleElement().asString()
                .startsWith("phone: Mure cannot read its spec: ");
    }

    static Stream<Arguments> risks() {
        return Stream.of(
                row("node h1 has no Mure agent", sides -> sides.nodes.removeFirst()),
                row("mure node update --availability drain h1",
                        sides -> sides.swarmNodes.set(0,
                                new SwarmNode("s1", "h1", true, "drain", List.of(), List.of()))),
                row("does not support TaskTemplate.ContainerSpec.Privileges",
                        sides -> sides.container("Privileges", "{NoNewPrivileges: true}")),
                row("its volume at /data is anonymous", sides -> sides.volume("")),
                row("it is unknown which node has volume data", sides -> sides.service("db").volume("data")),
                row("expands differently", sides -> sides.volume("data-{{.Node.ID}}")),
                row("expands differently", sides -> sides.volume("data-{{.Task.Slot}}").tasks("running", "", "s2")),
                row("expands differently",
                        sides -> sides.volume("data-{{.Node.Hostname}}").nodes.get(1).setName("other")),
                row("several slots share a node",
                        sides -> sides.service("db", "s1", "s2", "s1").volume("data-{{.Task.Slot}}")),
                row("config key already exists in Mure",
                        sides -> sides.file("Config").ownConfigs.put("key", ByteString.copyFromUtf8("other"))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void risks(String line, Consumer<ImportFixture> given) {
        given.accept(sides);
        PlanFindings findings = sides.plan().findings();
        assertThat(findings.blockers(false)).singleElement().asString().contains(line, "--force");
        assertThat(findings.blockers(true)).isEmpty();
        assertThat(findings.notes(true)).anyMatch(note -> note.contains(line));
    }

    @ParameterizedTest
    @CsvSource({"node.id == s2, node.id==m2", "node.id!=gone, node.id!=gone", "node.hostname==H1, node.hostname==first",
        "node.hostname == h2, node.hostname == h2", "engine.labels.disk==ssd, node.labels.engine.disk==ssd"})
    void constraintsMeanTheSameMachines(String there, String here) {
        sides.set("Spec.TaskTemplate.Placement.Constraints", "['" + there + "']").nodes.getFirst().setName("first");
        assertThat(creation().getSpec().getTask().getPlacement().getConstraintsList()).containsExactly(here);
    }

    @Test
    void nodesGetTheLabelsThatTheyLack() {
        Label zone = Label.newBuilder().setKey("zone").setValue("east").build();
        sides.swarmNodes.set(0, new SwarmNode("s1", "h1", true, "active", List.of(zone), List.of(zone)));
        sides.nodes.getFirst().addLabels(zone.toBuilder().setValue("west"));
        assertThat(sides.plan().labelUpdates()).containsExactly(
                UpdateNodeRequest.newBuilder().setNode("m1").addAddLabels(zone.toBuilder().setKey("engine.zone"))
                        .build());
    }

    @Test
    void aServiceKeepsItsNodesItsImageAndThePortsThatSwarmChose() {
        sides.service("db", "s3", "s1").container("Image", "'redis:7@sha256:abc'").in("overlay", "shop").file("Config")
                .set("Spec.EndpointSpec.Ports", "[{TargetPort: 80}, {TargetPort: 80, PublishedPort: 8080}]")
                .set("Endpoint.Ports",
                        "[{TargetPort: 80, PublishedPort: 8080}, {TargetPort: 80, PublishedPort: 30007}]");
        CreateServiceRequest creation = creation();
        TaskSpec task = creation.getSpec().getTask();
        assertThat(creation.getArrival().getNodeIdsList()).containsExactly("m3", "m1");
        assertThat(List.of(task.getContainer().getImage(), creation.getImageDigest())).containsExactly("redis:7",
                "sha256:abc");
        assertThat(task.getNetworks(0).getTarget()).isEqualTo("shop");
        assertThat(task.getContainer().getConfigs(0).getConfigId()).isEmpty();
        assertThat(creation.getSpec().getEndpoint().getPortsList()).extracting(IngressPort::getPublishedPort)
                .containsExactly(30007, 8080);
    }

    @Test
    void whatHasDoneItsWorkDoesNotRunAgain() {
        sides.tasks("complete", "s2").set("Spec.TaskTemplate.RestartPolicy.Condition", "none");
        assertThat(creation().getSpec().getReplicated()).isEqualTo(ReplicatedMode.newBuilder().setReplicas(0).build());
        sides.set("Spec.Mode", "{ReplicatedJob: {TotalCompletions: 1}}");
        assertThat(creation().getSpec().getReplicatedJob())
                .isEqualTo(ReplicatedJobMode.newBuilder().setTotalCompletions(0).build());
        assertThat(sides.set("Spec.Mode", "{GlobalJob: {}}").plan().steps()).isEmpty();
    }

    @Test
    void overlayNetworksTieServicesIntoSteps() {
        sides.in("overlay", "back").service("web", "s1").in("overlay", "back", "front").service("proxy", "s1")
                .in("overlay", "front")
                .set("Spec.Labels", "{'com.docker.stack.namespace': edge}")
                .service("logs", "s1").in("host", "host").file("Config").service("metrics", "s1").in("host", "host")
                .file("Config");
        assertThat(steps(sides.plan())).containsExactly("db proxy web", "logs", "metrics");
        assertThat(sides.plan().steps()).extracting(step -> step.configs().size()).containsExactly(0, 1, 0);
        assertThat(steps(sides.plan("edge", "logs"))).containsExactly("db proxy web", "logs");
        assertThat(sides.plan("egde").findings().blockers(true)).singleElement().asString()
                .contains("no service or stack egde");
    }

    @Test
    void goesOnWhereAnEarlierRunWasCutOff() {
        sides.service("web", "s1").imported(Arrival.Phase.HELD, "m3");
        assertThat(sides.plan("web").steps().getFirst().services()).as("only prepared, so made anew").hasSize(1);
        for (Arrival.Phase phase : List.of(Arrival.Phase.HELD, Arrival.Phase.STARTED)) {
            ImportPlan plan = sides.parked(false, "s1").imported(phase, "m1").plan();
            assertThat(steps(plan)).containsExactly("web", "db");
            assertThat(plan.steps().getFirst().services()).isEmpty();
            assertThat(plan.findings().blockers(false)).isEmpty();
        }
        assertThat(steps(sides.imported(Arrival.Phase.DONE, "m1").plan())).containsExactly("db");
    }

    @Test
    void whatWasRemovedFromMureDoesNotComeAgain() {
        assertThat(sides.parked(false, "s2").plan().steps()).isEmpty();
    }

    private CreateServiceRequest creation() {
        assertThat(sides.plan().findings().blockers(false)).isEmpty();
        return sides.plan().steps().getFirst().services().getFirst();
    }

    private static List<String> steps(ImportPlan plan) {
        return plan.steps().stream()
                .map(step -> step.moves().stream().map(move -> move.service().name()).collect(Collectors.joining(" ")))
                .toList();
    }
}

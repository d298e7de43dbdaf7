package dev.mure.cli.command.importing.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.google.protobuf.ByteString;
import dev.mure.docker.swarm.SwarmNode;
import dev.mure.v1.Arrival;
import dev.mure.v1.ContainerSpec;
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

    private final ImportFixture fixture = new ImportFixture();

    private static Arguments row(String line, Consumer<ImportFixture> setup) {
        return arguments(line, setup);
    }

    static Stream<Arguments> blockers() {
        return Stream.of(
                row("mure secret create --label 'of=the shop' key FILE", fixture -> fixture.file("Secret")),
                row("node h2 has tasks, but no Mure agent", fixture -> fixture.mureNodes.remove(1)),
                row("node h2 has tasks, but no Mure agent", fixture -> fixture.mureNodes.get(1).clearDescription()),
                row("node h2 has tasks, but no Mure agent",
                        fixture -> fixture.mureNodes.get(1).setState(NodeState.NODE_STATE_DOWN)),
                row("mure node update --availability active h2",
                        fixture -> fixture.mureNodes.get(1).setAvailability(Node.Availability.PAUSE)),
                row("node h2 is down in the swarm",
                        fixture -> fixture.swarmNodes.set(1,
                                new SwarmNode("s2", "h2", false, "active", List.of(), List.of()))),
                row("db: 0 of 1 tasks run", fixture -> fixture.tasks("failed", "s2")),
                row("db: its update in the swarm is still in progress",
                        fixture -> fixture.set("UpdateStatus.State", "paused")),
                row("db: this job is running", fixture -> fixture.set("Spec.Mode", "{ReplicatedJob: {}}")),
                row("network lan has the driver macvlan", fixture -> fixture.inNetworks("macvlan", "lan")),
                row("only one of the two is internal",
                        fixture -> fixture.inNetworks("overlay", "shop").mureNetworks.put("shop",
                                Network.newBuilder().setInternal(true).build())),
                row("db: was moved, but is running in the swarm again",
                        fixture -> fixture.imported(Arrival.Phase.DONE, "m2")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void blockers(String line, Consumer<ImportFixture> setup) {
        setup.accept(fixture);
        assertThat(fixture.plan().findings().blockers(true)).singleElement().asString().contains(line);
    }

    @Test
    void unsupportedServicesDoNotBlockTheRest() throws Exception {
        fixture.service("phone", "s1").inNetworks("overlay", "voice").unreadable();
        fixture.service("portal", "s1").inNetworks("overlay", "voice");
        fixture.service("camera", "s1").inNetworks("macvlan", "lan");
        fixture.service("odd", "s1").container("Healthcheck", "{Test: [CMD]}");
        fixture.service("plain", "s1").inNetworks("bridge", "bridge");

        ImportPlan plan = fixture.plan();

        assertThat(plan.findings().blockers(false)).isEmpty();
        assertThat(plan.steps()).flatMap(ImportStep::services).map(request -> request.getSpec().getName())
                .containsExactly("db", "plain");
        assertThat(plan.steps()).flatMap(ImportStep::networks).isEmpty();
        assertThat(plan.findings().notes(false)).satisfiesExactly(
                note -> assertThat(note).contains("macvlan").endsWith("staying in the swarm: camera"),
                note -> assertThat(note).contains("CMD needs").endsWith("staying in the swarm: odd"),
                note -> assertThat(note).contains("shared with phone").endsWith("staying in the swarm: portal"),
                note -> assertThat(note).startsWith("phone: Mure cannot read its spec: "));
        assertThat(fixture.plan("db").findings().blockers(false)).isEmpty();
        assertThat(fixture.plan("db", "phone").findings().blockers(true)).singleElement().asString()
                .startsWith("phone: Mure cannot read its spec: ");
    }

    @Test
    void importsALargeFileOwnerAndAPluginVolumeWithAnyName() {
        fixture.file("Secret")
                .container("Secrets", "[{SecretID: x, SecretName: key, File: {Name: key, UID: '4000000000'}}]")
                .container("Mounts", "[{Type: volume, Source: 'nas/../a?b#c%d', Target: '/data',"
                        + " VolumeOptions: {DriverConfig: {Name: nfs}}}]");

        assertThat(fixture.plan().steps()).flatMap(ImportStep::services).singleElement().satisfies(request -> {
            ContainerSpec container = request.getSpec().getTask().getContainer();
            assertThat(container.getMounts(0).getSource()).isEqualTo("nas/../a?b#c%d");
            assertThat(container.getSecrets(0).getFile().getUid()).isEqualTo("4000000000");
        });
    }

    static Stream<Arguments> risks() {
        return Stream.of(
                row("node h1 has no Mure agent", fixture -> fixture.mureNodes.removeFirst()),
                row("mure node update --availability drain h1",
                        fixture -> fixture.swarmNodes.set(0,
                                new SwarmNode("s1", "h1", true, "drain", List.of(), List.of()))),
                row("does not support TaskTemplate.ContainerSpec.OpenStdin",
                        fixture -> fixture.container("OpenStdin", "true")),
                row("without seccomp=unconfined, unless an admin first runs 'mure swarm update --host-access'",
                        fixture -> fixture.container("Privileges", "{Seccomp: {Mode: unconfined}}")),
                row("its volume at /data is anonymous", fixture -> fixture.volume("")),
                row("it is unknown which node has volume data", fixture -> fixture.service("db").volume("data")),
                row("expands differently", fixture -> fixture.volume("data-{{.Node.ID}}")),
                row("expands differently", fixture -> fixture.volume("data-{{.Task.Slot}}").tasks("running", "", "s2")),
                row("expands differently",
                        fixture -> fixture.volume("data-{{.Node.Hostname}}").mureNodes.get(1).setName("other")),
                row("several slots share a node",
                        fixture -> fixture.service("db", "s1", "s2", "s1").volume("data-{{.Task.Slot}}")),
                row("config key already exists in Mure",
                        fixture -> fixture.file("Config").mureConfigs.put("key", ByteString.copyFromUtf8("other"))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource
    void risks(String line, Consumer<ImportFixture> setup) {
        setup.accept(fixture);
        PlanFindings findings = fixture.plan().findings();
        assertThat(findings.blockers(false)).singleElement().asString().contains(line, "--force");
        assertThat(findings.blockers(true)).isEmpty();
        assertThat(findings.notes(true)).anyMatch(note -> note.contains(line));
    }

    @ParameterizedTest
    @CsvSource({"node.id == s2, node.id==m2", "node.id!=gone, node.id!=gone", "node.hostname==H1, node.hostname==first",
        "node.hostname == h2, node.hostname == h2", "engine.labels.disk==ssd, node.labels.engine.disk==ssd"})
    void translatesConstraintsToTheSameHosts(String inSwarm, String inMure) {
        fixture.set("Spec.TaskTemplate.Placement.Constraints", "['" + inSwarm + "']").mureNodes.getFirst()
                .setName("first");
        assertThat(createRequest().getSpec().getTask().getPlacement().getConstraintsList()).containsExactly(inMure);
    }

    @ParameterizedTest
    @CsvSource({
        "etcd{{.Task.Slot}},    overlay, ''",
        "db-{{.Node.Hostname}}, overlay, ''",
        "db.example.com,        bridge,  ''",
        "db.example.com,        overlay, will not resolve in Mure",
        "{{.Task.Name}},        overlay, will not resolve in Mure",
        "{{.Node.Hostname}},    overlay, will not resolve in Mure",
        "H{{.Task.Slot}},       overlay, will not resolve in Mure",
        "db-{{.Node.ID}},       overlay, expands differently"})
    void warnsOfHostnamesThatStopResolving(String hostname, String network, String warning) {
        fixture.container("Hostname", "'" + hostname + "'").inNetworks(network, network);

        assertThat(fixture.plan().findings().notes(false)).filteredOn(note -> note.startsWith("db: its hostname"))
                .hasSize(warning.isEmpty() ? 0 : 1).allMatch(note -> note.contains(warning));
    }

    @Test
    void addsMissingNodeLabels() {
        Label zone = Label.newBuilder().setKey("zone").setValue("east").build();
        fixture.swarmNodes.set(0, new SwarmNode("s1", "h1", true, "active", List.of(zone), List.of(zone)));
        fixture.mureNodes.getFirst().addLabels(zone.toBuilder().setValue("west"));
        assertThat(fixture.plan().labelUpdates()).containsExactly(
                UpdateNodeRequest.newBuilder().setNode("m1").addAddLabels(zone.toBuilder().setKey("engine.zone"))
                        .build());
    }

    @Test
    void aServiceKeepsItsNodesImageAndAssignedPorts() {
        fixture.service("db", "s3", "s1").container("Image", "'redis:7@sha256:abc'").inNetworks("overlay", "shop")
                .file("Config")
                .set("Spec.EndpointSpec.Ports", "[{TargetPort: 80}, {TargetPort: 80, PublishedPort: 8080}]")
                .set("Endpoint.Ports",
                        "[{TargetPort: 80, PublishedPort: 8080}, {TargetPort: 80, PublishedPort: 30007}]");
        CreateServiceRequest createRequest = createRequest();
        TaskSpec task = createRequest.getSpec().getTask();
        assertThat(createRequest.getArrival().getNodeIdsList()).containsExactly("m3", "m1");
        assertThat(List.of(task.getContainer().getImage(), createRequest.getImageDigest())).containsExactly("redis:7",
                "sha256:abc");
        assertThat(task.getNetworks(0).getTarget()).isEqualTo("shop");
        assertThat(task.getContainer().getConfigs(0).getConfigId()).isEmpty();
        assertThat(createRequest.getSpec().getEndpoint().getPortsList()).extracting(IngressPort::getPublishedPort)
                .containsExactly(30007, 8080);
    }

    @Test
    void completedTasksAndJobsDoNotRunAgain() {
        fixture.tasks("complete", "s2").set("Spec.TaskTemplate.RestartPolicy.Condition", "none");
        assertThat(createRequest().getSpec().getReplicated())
                .isEqualTo(ReplicatedMode.newBuilder().setReplicas(0).build());
        fixture.set("Spec.Mode", "{ReplicatedJob: {TotalCompletions: 1}}");
        assertThat(createRequest().getSpec().getReplicatedJob())
                .isEqualTo(ReplicatedJobMode.newBuilder().setTotalCompletions(0).build());
        assertThat(fixture.set("Spec.Mode", "{GlobalJob: {}}").plan().steps()).isEmpty();
    }

    @Test
    void groupsServicesThatShareAnOverlayNetworkIntoOneStep() {
        fixture.inNetworks("overlay", "back").service("web", "s1").inNetworks("overlay", "back", "front")
                .service("proxy", "s1")
                .inNetworks("overlay", "front")
                .set("Spec.Labels", "{'com.docker.stack.namespace': edge}")
                .service("logs", "s1").inNetworks("host", "host").file("Config").service("metrics", "s1")
                .inNetworks("host", "host")
                .file("Config");
        assertThat(steps(fixture.plan())).containsExactly("db proxy web", "logs", "metrics");
        assertThat(fixture.plan().steps()).extracting(step -> step.configs().size()).containsExactly(0, 1, 0);
        assertThat(steps(fixture.plan("edge", "logs"))).containsExactly("db proxy web", "logs");
        assertThat(fixture.plan("egde").findings().blockers(true)).singleElement().asString()
                .contains("no service or stack egde");
    }

    @Test
    void resumesAnInterruptedImport() {
        fixture.service("web", "s1").imported(Arrival.Phase.HELD, "m3");
        assertThat(fixture.plan("web").steps().getFirst().services()).as("only prepared, so it is recreated")
                .hasSize(1);
        for (Arrival.Phase phase : List.of(Arrival.Phase.HELD, Arrival.Phase.STARTED)) {
            ImportPlan plan = fixture.parked(false, "s1").imported(phase, "m1").plan();
            assertThat(steps(plan)).containsExactly("web", "db");
            assertThat(plan.steps().getFirst().services()).isEmpty();
            assertThat(plan.findings().blockers(false)).isEmpty();
        }
        assertThat(steps(fixture.imported(Arrival.Phase.DONE, "m1").plan())).containsExactly("db");
    }

    @Test
    void doesNotReimportAServiceRemovedFromMure() {
        assertThat(fixture.parked(false, "s2").plan().steps()).isEmpty();
    }

    private CreateServiceRequest createRequest() {
        assertThat(fixture.plan().findings().blockers(false)).isEmpty();
        return fixture.plan().steps().getFirst().services().getFirst();
    }

    private static List<String> steps(ImportPlan plan) {
        return plan.steps().stream()
                .map(step -> step.moves().stream().map(move -> move.service().name()).collect(Collectors.joining(" ")))
                .toList();
    }

    @Test
    void importsPrivilegesOnceHostAccessIsEnabled() {
        ImportFixture privileged = new ImportFixture();
        privileged.container("Privileges", "{NoNewPrivileges: true, SELinuxContext: {Disable: true}}");
        privileged.hostAccess = true;

        ImportPlan plan = privileged.plan();

        assertThat(plan.findings().blockers(false)).isEmpty();
        assertThat(plan.steps().getFirst().services().getFirst().getSpec().getTask().getContainer()
                .getSecurityOptionsList()).containsExactly("label=disable", "no-new-privileges");
    }
}

package dev.mure.manager.operations.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.docker.StackLabel;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.ForeignWriters;
import dev.mure.manager.operations.service.OneWriterCheck;
import dev.mure.manager.planning.access.StackIsolation;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.planning.storage.location.VolumeSurvey;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.DeployScope;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.DeployStackResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.Mount;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackRollout;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.Task;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the stack {@code copy}, which names the data or the network of {@code shop}. */
class SharingBetweenStacksTest extends DeployerFixture {

    private static final String SHARES = "volume data belongs to stack shop, so both stacks share its data";

    private static StackSpec.Builder stack(String name, String image, Mount.Type type) {
        ServiceSpec.Builder spec = mount(type, type == Mount.Type.BIND ? "/srv/db" : "data", 1)
                .apply(SpecSamples.redis(name + "_db", image).toBuilder())
                .addAllLabels(StackLabel.withStack(List.of(), name));
        if (type == Mount.Type.VOLUME) {
            mountOf(spec).getVolumeOptionsBuilder().addAllLabels(StackLabel.withStack(List.of(), name));
        }
        return StackSpec.newBuilder().setName(name).addServices(StackService.newBuilder().setSpec(spec));
    }

    private static Mount.Builder mountOf(ServiceSpec.Builder spec) {
        return spec.getTaskBuilder().getContainerBuilder().getMountsBuilder(0);
    }

    private List<String> deploy(StackSpec.Builder stack) throws RejectedException {
        List<ServiceSpec> specs = stack.getServicesList().stream().map(StackService::getSpec).toList();
        DeployStackResponse response =
                shop.decide(OneWriterCheck.forDeployment(new ForeignWriters(shop.state(), specs).extend(
                        new DeployStack(DeployStackRequest.newBuilder().setStack(stack).setPrune(true).build(),
                                Map.of(),
                                shop::nextId, ""),
                        new VolumeSurvey(Set.of(), List.of(), Set.of()), new PathCopies(List.of())), stack.build()));
        shop.advance(25);
        return response.getWarningsList().stream().filter(warning -> warning.contains("stack shop")).toList();
    }

    /** Deploys the first database, whose task reports that its image declares the path as a volume. */
    private void deployShop(Mount.Type type) throws RejectedException {
        assertThat(deploy(stack("shop", "db:1", type))).isEmpty();
        reportImageVolume("shop_db");
    }

    private void reportImageVolume(String service) {
        for (Task task : shop.state().tasksOfService(shop.state().serviceByName(service).orElseThrow().getId())) {
            TaskStatus.Builder status = task.getStatus().toBuilder();
            status.getContainerBuilder().addImageVolumes("/data");
            shop.report(task, status);
        }
        shop.advance(1);
    }

    private List<Explanation> explain() {
        return new Explanations(shop.state(), shop.cluster.now(), ManagerObservations.HEALTHY).all();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"image", "command", "read-only", "subpath", "job", "no replicas", "nodes"})
    void anyOtherUseOfTheVolumeWarnsOnce(String difference) throws RejectedException {
        deployShop(Mount.Type.VOLUME);
        StackSpec.Builder copy = stack("copy", difference.equals("image") ? "backup:1" : "db:1", Mount.Type.VOLUME);
        ServiceSpec.Builder spec = copy.getServicesBuilder(0).getSpecBuilder();
        switch (difference) {
            case "command" -> spec.getTaskBuilder().getContainerBuilder().addArgs("dump");
            case "read-only" -> mountOf(spec).setReadOnly(true);
            case "subpath" -> mountOf(spec).getVolumeOptionsBuilder().setSubpath("copy");
            case "job" -> copy.getServicesBuilder(0).setSpec(StackScenario.job().apply(spec));
            case "no replicas" -> spec.getReplicatedBuilder().setReplicas(0);
            case "nodes" -> spec.getTaskBuilder().getPlacementBuilder().addConstraints("node.id==n3");
            default -> {}
        }

        assertThat(deploy(copy)).singleElement().asString().startsWith(SHARES);
        assertThat(deploy(copy)).isEmpty();
        assertThat(explain()).noneMatch(found -> found.getCause().equals("second-database"));
    }

    @Test
    void anExternalVolumeIsSharedOnPurposeAndItsOwnerIsNotTold() throws RejectedException {
        deployShop(Mount.Type.VOLUME);
        StackSpec.Builder copy = stack("copy", "backup:1", Mount.Type.VOLUME);
        mountOf(copy.getServicesBuilder(0).getSpecBuilder()).clearVolumeOptions();

        assertThat(deploy(copy)).isEmpty();
        assertThat(deploy(stack("shop", "db:2", Mount.Type.VOLUME))).isEmpty();
        reportImageVolume("copy_db");
        assertThat(explain()).isEmpty();

        shop.remove();
        shop.advance(25);
        deploy(stack("shop", "db:2", Mount.Type.VOLUME));
        assertThat(shop.runningImages()).isEqualTo("copy_db=backup:1 db=db:2");
    }

    @Test
    void stacksThatShareAlreadyMayUpdateAndRenameTheirService() throws RejectedException {
        deployShop(Mount.Type.VOLUME);
        deploy(stack("copy", "backup:1", Mount.Type.VOLUME));
        StackSpec.Builder copy = stack("copy", "backup:2", Mount.Type.VOLUME);

        assertThat(deploy(copy)).isEmpty();
        copy.getServicesBuilder(0).getSpecBuilder().setName("copy_renamed");
        assertThat(deploy(copy)).isEmpty();
    }

    @Test
    void aSecondDatabaseThatRanBeforeTheUpgradeIsANote() throws RejectedException {
        shop.cluster.availability("n2", Node.Availability.DRAIN);
        for (String name : List.of("shop", "copy")) {
            StackSpec.Builder stack = stack(name, "db:1", Mount.Type.BIND);
            stack.getServicesBuilder(0).getSpecBuilder().setShareVolumes(true);
            deploy(stack);
        }

        MountClassesTest.asStoredByPreviousRelease(shop, "shop_db", "copy_db");

        assertThat(explain()).filteredOn(found -> found.getCause().equals("second-database"))
                .allMatch(note -> note.getUrgency() == Urgency.URGENCY_NOTE)
                .extracting(Explanation::getSummary)
                .containsExactly("shop_db runs the same image on /srv/db on n1",
                        "copy_db runs the same image on /srv/db on n1");
        assertThat(new Explanations(StackIsolation.of(shop.state(), "copy"), shop.cluster.now(),
                ManagerObservations.HEALTHY)
                .all()).as("for a deploy certificate").extracting(Explanation::getCause)
                .doesNotContain("second-database");
    }

    @Test
    void anotherStacksNetworkWarnsOnceUnlessItIsExternal() throws RejectedException {
        assertThat(deploy(withNetwork("shop"))).isEmpty();

        assertThat(deploy(withNetwork("proxy").clearNetworks())).isEmpty();
        assertThat(deploy(withNetwork("copy"))).singleElement().asString()
                .startsWith("network front belongs to stack shop, so the tasks of both stacks reach each other");
        assertThat(deploy(withNetwork("copy"))).isEmpty();
    }

    private StackSpec.Builder withNetwork(String name) {
        ServiceSpec.Builder spec = SpecSamples.redis(name + "_web", "web:1").toBuilder();
        spec.getTaskBuilder().addNetworksBuilder().setTarget("front");
        return StackSpec.newBuilder().setName(name).addNetworks(StackNetwork.newBuilder().setName("front"))
                .addServices(StackService.newBuilder().setSpec(spec));
    }

    @Test
    void removingAStackListsItsValidDeployCertificates() throws RejectedException {
        shop.deploySuccessfully();
        Duration month = Duration.ofDays(30);
        setCertificates(certificate(month), certificate(month).setRevoked(true), certificate(Duration.ofDays(-1)),
                certificate(month).setDeployScope(DeployScope.newBuilder().setStack("billing")));

        assertThat(shop.decide(new RemoveStack("shop", shop::nextId)).getWarningsList()).containsExactly(
                "the deploy certificate ci stays valid for any later stack named shop; to end that:"
                        + " mure swarm client-certificate --revoke 646967657374");
    }

    @Test
    void aDeployerSeesItsOwnFailureBesideAnOutsideServiceOfASimilarName() throws RejectedException {
        shop.without("web").service("web2", "app:1").config("site", "one", "web2").deploySuccessfully();
        shop.createStandalone("outside", "app:1", spec -> container(
                container -> container.addConfigsBuilder().setConfigName("shop_site")).apply(spec.setName("web")))
                .advance(30);

        shop.service("web2", "crash:2",
                spec -> spec.setUpdate(UpdateConfig.newBuilder().setFailureAction(UpdateConfig.FailureAction.ROLLBACK)))
                .config("site", "two", "web2").deploy();
        shop.runToEnd();

        StackRollout seen = StackIsolation.of(shop.state(), "shop").objectNamed(NamedObject.KindCase.STACK, "shop")
                .orElseThrow().getStack().getRollout();
        assertThat(seen.getMessage()).startsWith("shop_web2.1 on n");
        assertThat(seen.hasFailure()).isTrue();
    }
}

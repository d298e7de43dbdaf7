package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.features.FeatureLevel;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.planning.storage.location.VolumeRecords;
import dev.mure.v1.AgentResponse;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.DeployStackRequest;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NodeDescription;
import dev.mure.v1.OpenSession;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.PlanStackRequest;
import dev.mure.v1.PlanUpdateRequest;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.VolumeCopy;
import dev.mure.v1.VolumesFound;
import io.grpc.Status;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that every request that can give a service a volume queries the nodes first. */
class VolumeQueryTest extends SampleServicesFixture {

    private static final String FOUND =
            "volume data exists on holder (size and last change unknown), so its services start there";

    private final AtomicInteger queries = new AtomicInteger();

    private void addAgent(String name, String runtime) {
        addNode(name, name);
        manager.state.apply(Mutation.newBuilder()
                .setOpenSession(OpenSession.newBuilder().setNodeId(name).setSessionId("s-" + name).setManagerId("m1")
                        .setDescription(
                                NodeDescription.newBuilder().setRuntime(runtime).setFeatureLevel(FeatureLevel.CURRENT)))
                .build());
    }

    /** The agent is reconnecting during the first query, as after the death of a leader. */
    @BeforeEach
    void addHolder() {
        addAgent("holder", "docker");
        manager.agents = (_, query, _) -> {
            if (!query.hasFindVolumes() || queries.incrementAndGet() == 1) {
                throw Status.UNAVAILABLE.asException();
            }
            if (!query.getFindVolumes().getVolumesList().contains("data")) {
                return AgentResponse.newBuilder().setVolumesFound(VolumesFound.getDefaultInstance()).build();
            }
            return AgentResponse.newBuilder()
                    .setVolumesFound(VolumesFound.newBuilder().addCopies(VolumeCopy.newBuilder().setVolume("data")))
                    .build();
        };
    }

    private static ServiceSpec database(String... volumes) {
        ServiceSpec.Builder spec = ServiceSpec.newBuilder().setName("blog_db");
        ContainerSpec.Builder container = spec.getTaskBuilder().getContainerBuilder().setImage("db:1");
        for (String volume : volumes) {
            container.addMountsBuilder().setSource(volume).setTarget("/data");
        }
        return spec.build();
    }

    private List<NamedObject> recorded() {
        return VolumeRecords.onNode(manager.state.current(), "holder");
    }

    @Test
    void aCreationNamesTheNodesThatCannotBeQueried() {
        addAgent("older", "docker");
        addAgent("plain", "process");
        AgentQueries holder = manager.agents;
        manager.agents = (nodeId, query, timeout) -> {
            if (nodeId.equals("older")) {
                throw Status.FAILED_PRECONDITION.asException();
            }
            return holder.query(nodeId, query, timeout);
        };

        assertThat(control.createService(CreateServiceRequest.newBuilder().setSpec(database("data")).build())
                .getWarningsList()).contains(FOUND)
                .anyMatch(line -> line.startsWith("cannot look for volume data on older, where"));
        assertThat(recorded()).hasSize(1);
    }

    @Test
    void anUpdateAndItsPlanFindAnAddedVolume() {
        long version =
                control.createService(CreateServiceRequest.newBuilder().setSpec(database()).build()).getSpecVersion();
        assertThat(queries).hasValue(0);
        UpdateServiceRequest update = UpdateServiceRequest.newBuilder().setService("blog_db").setSpecVersion(version)
                .setSpec(database("data")).build();

        assertThat(control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update).build()).getWarningsList())
                .contains(FOUND);
        assertThat(recorded()).isEmpty();
        assertThat(control.updateService(update).getWarningsList()).contains(FOUND);
        assertThat(recorded()).hasSize(1);
    }

    @Test
    void aDeploymentAndItsPlanFindAVolume() {
        DeployStackRequest deployment = DeployStackRequest.newBuilder().setStack(StackSpec.newBuilder().setName("blog")
                .addServices(StackService.newBuilder().setSpec(database("data")))).build();

        assertThat(control.planStack(PlanStackRequest.newBuilder().setDeployment(deployment).build()).getWarningsList())
                .contains(FOUND);
        assertThat(recorded()).isEmpty();
        assertThat(control.deployStack(deployment).getWarningsList()).contains(FOUND);
        assertThat(recorded()).hasSize(1);
    }

    @Test
    void everyRequestRefusesAnEmptyVolumeInPlaceOfData() {
        DeployStackRequest.Builder deployment = DeployStackRequest.newBuilder();
        StackService.Builder service = deployment.getStackBuilder().setName("blog").addServicesBuilder();
        service.setSpec(database("date"));
        assertThatThrownBy(() -> control.deployStack(deployment.build())).hasMessageContaining("external volume date");
        service.setSpec(database("data"));
        var _ = control.deployStack(deployment.build());

        service.setSpec(database("date"));
        UpdateServiceRequest update = UpdateServiceRequest.newBuilder().setService("blog_db").setSpec(database("date"))
                .setSpecVersion(manager.state.current().serviceByName("blog_db").orElseThrow().getSpecVersion())
                .build();
        List<ThrowingCallable> requests = List.of(() -> control.deployStack(deployment.build()),
                () -> control.updateService(update),
                () -> control.planUpdate(PlanUpdateRequest.newBuilder().setUpdate(update).build()),
                () -> control.patchService(
                        PatchServiceRequest.newBuilder().setService("blog_db").setSpec(database("date")).build()));
        assertThat(requests).allSatisfy(request -> assertThatThrownBy(request)
                .hasMessageContaining("empty volume date at /data in place of data, which has data on holder"));
    }

    @Test
    void anAgentThatIgnoresPathsCausesAWarning() {
        ServiceSpec.Builder spec = database("/srv/db/").toBuilder();
        spec.getTaskBuilder().getContainerBuilder().getMountsBuilder(0).setType(Mount.Type.BIND);

        assertThat(control.createService(CreateServiceRequest.newBuilder().setSpec(spec).build()).getWarningsList())
                .anyMatch(line -> line
                        .startsWith("cannot check whether a container on holder writes to bind source /srv/db,"));
    }
}

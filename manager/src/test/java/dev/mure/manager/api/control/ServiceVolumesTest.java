package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.operations.service.CreateService;
import dev.mure.manager.operations.service.RequestLogin;
import dev.mure.manager.operations.service.ResolvedImage;
import dev.mure.manager.operations.service.UpdateService;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.v1.Cluster;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Service;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.VolumeData;
import dev.mure.v1.VolumeHolder;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests creating and updating services that mount an existing volume. Plans are rejected in the same way as updates.
 */
class ServiceVolumesTest {

    private static final String REJECTION =
            "volume files is there with device=/a, not device=/b: give the new one another name";

    private final FakeState state = new FakeState();

    @BeforeEach
    void setUp() {
        state.apply(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c")).build());
    }

    private static Label device(String path) {
        return Label.newBuilder().setKey("device").setValue(path).build();
    }

    private static ServiceSpec spec(String image, String device) {
        ServiceSpec.Builder spec = SpecSamples.redis("web", image).toBuilder();
        spec.getTaskBuilder().getContainerBuilder().addMountsBuilder().setType(Mount.Type.VOLUME).setSource("files")
                .setTarget("/files").getVolumeOptionsBuilder().getDriverConfigBuilder().addOptions(device(device));
        return spec.build();
    }

    private void recordVolume(String device) {
        state.apply(Mutation.newBuilder()
                .setPutObject(NamedObject.newBuilder()
                        .setId("volume/files")
                        .setName("files")
                        .setVolume(VolumeData.newBuilder()
                                .addOptions(device(device))
                                .addHolders(VolumeHolder.newBuilder().setNodeId("n1"))))
                .build());
    }

    private <R> R decide(Decision<R> decision) throws RejectedException {
        var result = decision.decide(state.current(), state.current().clockMillis());
        state.apply(result.mutations().toArray(Mutation[]::new));
        return result.response();
    }

    private static CreateService create(String device) {
        return new CreateService("id", spec("redis:1", device), new RequestLogin(Optional.empty()), ResolvedImage.NONE);
    }

    private UpdateServiceResponse update(String image, String device) throws RejectedException {
        Service service = state.current().serviceByName("web").orElseThrow();
        return decide(new UpdateService(UpdateServiceRequest.newBuilder().setService("web")
                .setSpecVersion(service.getSpecVersion()).setSpec(spec(image, device)).build(), ResolvedImage.NONE));
    }

    @Test
    void rejectsOptionsThatDifferFromTheExistingVolume() throws Exception {
        recordVolume("/a");
        assertThatExceptionOfType(RejectedException.class).isThrownBy(() -> decide(create("/b")))
                .withMessage(REJECTION);
        decide(create("/a"));
        assertThatExceptionOfType(RejectedException.class).isThrownBy(() -> update("redis:1", "/b"))
                .withMessage(REJECTION);
    }

    /** Older versions did not check the options, so such services exist. */
    @Test
    void allowsUpdatingAServiceWhoseOptionsAlreadyDiffered() throws Exception {
        decide(create("/b"));
        recordVolume("/a");
        assertThat(update("redis:2", "/b").getRevision()).isEqualTo(2);
    }
}

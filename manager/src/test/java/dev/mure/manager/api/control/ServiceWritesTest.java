package dev.mure.manager.api.control;

import static dev.mure.manager.api.common.SpecSamples.seconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.util.Durations;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.GetServiceRequest;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.Mutation;
import dev.mure.v1.PauseCause;
import dev.mure.v1.RemoveServiceRequest;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutState;
import dev.mure.v1.SentSpec;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.SlotProgress;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.UpdateServiceResponse.Effect;
import io.grpc.Status;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests creating, updating and removing services. */
class ServiceWritesTest extends ControlApiFixture {

    @Test
    void rejectsADuplicateNameIgnoringCase() {
        create(SpecSamples.redis("web", "redis:3.0.6"));
        assertRejected(() -> create(SpecSamples.redis("WEB", "redis:3.0.6")), Status.Code.ALREADY_EXISTS,
                "name conflicts with an existing object: service WEB already exists");
        control.removeService(RemoveServiceRequest.newBuilder().setService("web").build());
        create(SpecSamples.redis("WEB", "redis:3.0.6"));
    }

    @Test
    void changedTaskSpecCreatesARevisionAndLeavesTheOldRolloutToThePlanner() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        putPausedRollout(id);
        UpdateServiceResponse response = update(SpecSamples.redis("redis", "redis:3.0.7"));
        assertThat(response.getEffect()).isEqualTo(Effect.NEW_REVISION);
        assertThat(response.getRevision()).isEqualTo(2);
        assertThat(response.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_PAUSED);
        assertThat(image(id)).isEqualTo("redis:3.0.7");
        assertThat(update(SpecSamples.redis("redis", "redis:3.0.6")).getRevision()).isEqualTo(3);
    }

    @Test
    void equivalentImageNameIsANoOp() {
        String id = create(SpecSamples.redis("redis", "redis")).getId();
        assertThat(update(SpecSamples.redis("redis", "redis:latest")).getEffect()).isEqualTo(Effect.UNCHANGED);
        assertThat(update(SpecSamples.redis("redis", "docker.io/library/redis")).getEffect())
                .isEqualTo(Effect.UNCHANGED);
        assertThat(image(id)).isEqualTo("redis");
    }

    @Test
    void neverReusesARevisionNumber() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        update(SpecSamples.redis("redis", "redis:3.0.7"));
        manager.state.apply(Mutation.newBuilder()
                .setPutService(manager.state.current().service(id).orElseThrow().toBuilder().setRevision(1))
                .build());
        assertThat(update(SpecSamples.redis("redis", "redis:3.0.8")).getRevision()).isEqualTo(3);
    }

    @Test
    void rejectsAModeChange() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        assertRejected(
                () -> update(SpecSamples.redis("redis", "redis:3.0.6")
                        .toBuilder()
                        .setGlobal(GlobalMode.getDefaultInstance())
                        .build()),
                Status.Code.INVALID_ARGUMENT,
                "service mode change is not allowed: remove the service and create it again");
    }

    @Test
    void rejectsAnUpdateWhenIfRevisionDoesNotMatch() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        UpdateServiceRequest.Builder request = UpdateServiceRequest.newBuilder()
                .setService("redis")
                .setSpecVersion(specVersion("redis"))
                .setIfRevision(2)
                .setSpec(SpecSamples.redis("redis", "redis:3.0.7"));
        ClusterState before = manager.state.current();
        assertRejected(() -> control.updateService(request.build()), Status.Code.ABORTED,
                "if-revision: service redis is at revision 1, not 2: check what changed and retry the update");
        assertThat(manager.state.current()).isSameAs(before);
        assertThat(control.updateService(request.setIfRevision(1).build()).getRevision()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"UPDATING,true,7s", "UPDATING,false,1s", "ROLLBACK_STARTED,false,7s", "ROLLBACK_STARTED,true,1s",
        "COMPLETED,true,1s", "ROLLBACK_COMPLETED,false,1s"})
    void changedPolicyAppliesToTheRolloutThatUsesIt(String state, boolean updatePolicy, String delay) {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        manager.state.apply(Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder()
                        .setServiceId(id)
                        .setState(RolloutState.valueOf("ROLLOUT_STATE_" + state))
                        .setToRevision(1)
                        .setPolicy(UpdateConfig.newBuilder().setDelay(seconds(1))))
                .build());
        ServiceSpec.Builder spec = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        (updatePolicy ? spec.getUpdateBuilder() : spec.getRollbackBuilder()).setDelay(seconds(7));
        assertThat(update(spec.build()).getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        Rollout rollout = manager.state.current().rollout(id).orElseThrow();
        assertThat(Durations.toString(rollout.getPolicy().getDelay())).isEqualTo(delay);
        assertThat(rollout.getState()).isEqualTo(RolloutState.valueOf("ROLLOUT_STATE_" + state));
    }

    @Test
    void policySetDuringARolloutSurvivesOtherChanges() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        manager.state.apply(Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder()
                        .setServiceId(id)
                        .setState(RolloutState.ROLLOUT_STATE_UPDATING)
                        .setToRevision(1)
                        .setPolicy(UpdateConfig.newBuilder().setDelay(seconds(1))))
                .build());
        ServiceSpec.Builder scaled = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        scaled.getReplicatedBuilder().setReplicas(5);
        update(scaled.build());
        assertThat(manager.state.current().rollout(id).orElseThrow().getPolicy().getDelay()).isEqualTo(seconds(1));
    }

    @Test
    void changesNothingForAnEqualSpec() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        ClusterState before = manager.state.current();
        UpdateServiceResponse response = update(SpecSamples.redis("redis", "redis:3.0.6"));
        assertThat(response.getEffect()).isEqualTo(Effect.UNCHANGED);
        assertThat(response.getIndex()).isEqualTo(before.index());
        assertThat(manager.state.current()).isSameAs(before);
    }

    @Test
    void resumesAPausedRolloutWithAnEqualSpec() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        putPausedRollout(id);
        UpdateServiceResponse response = update(SpecSamples.redis("redis", "redis:3.0.6"));
        assertThat(response.getEffect()).isEqualTo(Effect.RESUMED);
        assertThat(response.getRevision()).isEqualTo(1);
        assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_UPDATING);
    }

    @Test
    void resumesWithAnyOtherPlainUpdateExceptAScale() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        putPausedRollout(id);
        ServiceSpec.Builder scaled = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        scaled.getReplicatedBuilder().setReplicas(5);
        assertThat(update(scaled.build()).getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_PAUSED);
        scaled.getUpdateBuilder().setDelay(seconds(3));
        assertThat(update(scaled.build()).getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_UPDATING);
    }

    @ParameterizedTest
    @CsvSource({"CANARY,false", "STAGE,false", "STEP,false", "REQUEST,false", "FAILURE,true", "NO_PROGRESS,true"})
    void aChangeResumesAnIntentionalPauseOnlyThroughDockersApi(String cause, boolean resumedByAChange) {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        Mutation pause = Mutation.newBuilder().setPutRollout(Rollout.newBuilder().setServiceId(id).setToRevision(1)
                .setState(RolloutState.ROLLOUT_STATE_PAUSED).setPauseCause(PauseCause.valueOf("PAUSE_CAUSE_" + cause)))
                .build();
        ServiceSpec.Builder labelled = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        labelled.addLabelsBuilder().setKey("a");

        manager.state.apply(pause);
        update(labelled.build());
        assertThat(rolloutState(id))
                .contains(resumedByAChange ? RolloutState.ROLLOUT_STATE_UPDATING : RolloutState.ROLLOUT_STATE_PAUSED);

        manager.state.apply(pause);
        assertThat(update(labelled.build()).getEffect()).isEqualTo(Effect.RESUMED);

        manager.state.apply(pause);
        labelled.addLabelsBuilder().setKey("b");
        control.updateService(UpdateServiceRequest.newBuilder().setService(id).setSpecVersion(specVersion("redis"))
                .setSpec(labelled).setSent(SentSpec.getDefaultInstance()).build());
        assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_UPDATING);
    }

    @Test
    void keepsARolloutPausedOnRequest() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        putPausedRollout(id);
        ServiceSpec.Builder other = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        other.getUpdateBuilder().setDelay(seconds(3));
        for (ServiceSpec spec : List.of(SpecSamples.redis("redis", "redis:3.0.6"), other.build())) {
            control.updateService(UpdateServiceRequest.newBuilder()
                    .setService("redis")
                    .setSpecVersion(specVersion("redis"))
                    .setSpec(spec)
                    .setKeepPaused(true)
                    .build());
            assertThat(rolloutState(id)).contains(RolloutState.ROLLOUT_STATE_PAUSED);
        }
    }

    /** These settings are not part of the container, so they apply immediately and a rollback does not revert them. */
    @Test
    void restartPolicyAndGracePeriodApplyToAllRevisionsWithoutReplacingTasks() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        assertThat(update(SpecSamples.redis("redis", "redis:3.0.7")).getRevision()).isEqualTo(2);

        ServiceSpec.Builder changed = SpecSamples.redis("redis", "redis:3.0.7").toBuilder();
        changed.getTaskBuilder().getRestartBuilder().setDelay(seconds(1));
        changed.getTaskBuilder().getContainerBuilder().setStopGracePeriod(seconds(60));
        UpdateServiceResponse response = update(changed.build());
        assertThat(response.getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(response.getRevision()).isEqualTo(2);
        assertPolicies(id, 1, 60);

        changed.getTaskBuilder().getContainerBuilder().setImage("redis:3.0.8").setStopGracePeriod(seconds(90));
        assertThat(update(changed.build()).getRevision()).isEqualTo(3);
        assertPolicies(id, 1, 90);
        assertThat(manager.state.current().revisionsOf(id))
                .extracting(revision -> revision.getTask().getContainer().getImage())
                .containsExactly("redis:3.0.6", "redis:3.0.7", "redis:3.0.8");
    }

    @Test
    void drainPeriodChangeReplacesNoTasks() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        ServiceSpec.Builder changed = SpecSamples.redis("redis", "redis:3.0.6").toBuilder();
        changed.getEndpointBuilder().setDrainPeriod(seconds(0));
        assertThat(update(changed.build()).getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(update(changed.build()).getEffect()).isEqualTo(Effect.UNCHANGED);
        changed.getEndpointBuilder().setDrainPeriod(seconds(30));
        UpdateServiceResponse response = update(changed.build());
        assertThat(response.getEffect()).isEqualTo(Effect.SPEC_CHANGED);
        assertThat(response.getRevision()).isEqualTo(1);
        assertThat(manager.state.current().service(response.getId()).orElseThrow().getEndpoint().getDrainPeriod())
                .isEqualTo(seconds(30));
        assertThat(response.getWarningsList()).singleElement().asString().startsWith("drain-period: ")
                .contains("--update-order start-first");
        changed.getUpdateBuilder().setOrder(UpdateConfig.Order.START_FIRST);
        assertThat(update(changed.build()).getWarningsList()).isEmpty();
    }

    private void assertPolicies(String id, int restartDelay, int grace) {
        assertThat(manager.state.current().revisionsOf(id)).isNotEmpty().allSatisfy(revision -> {
            assertThat(revision.getTask().getRestart().getDelay()).isEqualTo(seconds(restartDelay));
            assertThat(revision.getTask().getContainer().getStopGracePeriod()).isEqualTo(seconds(grace));
        });
    }

    @Test
    void rejectsAnUpdateOutOfSequence() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        ClusterState before = manager.state.current();
        assertRejected(() -> control.updateService(UpdateServiceRequest.newBuilder()
                .setService("redis")
                .setSpecVersion(1)
                .setSpec(SpecSamples.redis("redis", "redis:3.0.7"))
                .build()), Status.Code.ABORTED, "update out of sequence");
        assertThat(manager.state.current()).isSameAs(before);
    }

    @Test
    void rejectsARename() {
        create(SpecSamples.redis("redis", "redis:3.0.6"));
        assertRejected(() -> control.updateService(UpdateServiceRequest.newBuilder()
                .setService("redis")
                .setSpecVersion(specVersion("redis"))
                .setSpec(SpecSamples.redis("other", "redis:3.0.7"))
                .build()), Status.Code.INVALID_ARGUMENT, "renaming services is not supported");
    }

    @Test
    void rejectsUpdatingOrRemovingAnUnknownService() {
        assertRejected(() -> control.updateService(UpdateServiceRequest.newBuilder()
                .setService("nope")
                .setSpec(SpecSamples.redis("nope", "redis:3"))
                .build()), Status.Code.NOT_FOUND, "service nope not found");
        assertRejected(() -> control.removeService(RemoveServiceRequest.newBuilder().setService("nope").build()),
                Status.Code.NOT_FOUND, "service nope not found");
        assertRejected(() -> control.removeService(RemoveServiceRequest.getDefaultInstance()),
                Status.Code.INVALID_ARGUMENT,
                "service: specify an id, name or id prefix");
    }

    @Test
    void removalMarksTheTasksAndFreesTheName() {
        String id = create(SpecSamples.redis("redis", "redis:3.0.6")).getId();
        manager.state.apply(Mutation.newBuilder()
                .setCreateTask(Task.newBuilder().setId("t1").setServiceId(id).setRevision(1).setSlot(1))
                .build());
        control.removeService(RemoveServiceRequest.newBuilder().setService(id.substring(0, 25)).build());
        ClusterState state = manager.state.current();
        assertThat(state.service(id).orElseThrow().getRemoved()).isTrue();
        assertThat(state.serviceByName("redis")).isEmpty();
        assertThat(state.task("t1").orElseThrow().getDesired().getState()).isEqualTo(TaskState.TASK_STATE_REMOVE);
        assertRejected(() -> control.getService(GetServiceRequest.newBuilder().setService(id).build()),
                Status.Code.NOT_FOUND,
                "not found");
    }

    private void putPausedRollout(String id) {
        manager.state.apply(Mutation.newBuilder()
                .setPutRollout(Rollout.newBuilder()
                        .setServiceId(id)
                        .setState(RolloutState.ROLLOUT_STATE_PAUSED)
                        .setFromRevision(1)
                        .setToRevision(1)
                        .addSlots(SlotProgress.newBuilder().setSlot(1).setFailedTaskId("t9")))
                .build());
    }

    private Optional<RolloutState> rolloutState(String id) {
        return manager.state.current().rollout(id).map(Rollout::getState);
    }

    private String image(String id) {
        ClusterState state = manager.state.current();
        return state.currentRevision(state.service(id).orElseThrow()).orElseThrow().getTask().getContainer().getImage();
    }
}

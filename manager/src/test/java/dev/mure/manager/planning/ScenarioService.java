package dev.mure.manager.planning;

import com.google.protobuf.util.Durations;
import dev.mure.manager.planning.service.CurrentSpec;
import dev.mure.manager.planning.task.Slot;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.GlobalMode;
import dev.mure.v1.ImageDetails;
import dev.mure.v1.Mutation;
import dev.mure.v1.ReplicatedMode;
import dev.mure.v1.RestartPolicy;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Share;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The service {@code web} of a {@link Scenario}: builds the mutations that create and update it, and formats its status
 * compactly.
 */
final class ScenarioService {

    static final String ID = "web";

    private final ScenarioLeader leader;

    ScenarioService(ScenarioLeader leader) {
        this.leader = leader;
    }

    Service current() {
        return leader.state().service(ID).orElseThrow();
    }

    // ---- user requests

    static Mutation.Builder[] replicated(String image, int replicas, UnaryOperator<RestartPolicy.Builder> restart) {
        return create(image, restart, service -> service
                .setReplicated(ReplicatedMode.newBuilder().setReplicas(replicas))
                .setUpdate(UpdateConfig.newBuilder()
                        .setParallelism(Share.newBuilder().setCount(1))
                        .setFailureAction(UpdateConfig.FailureAction.PAUSE)
                        .setMonitor(Durations.fromSeconds(5))));
    }

    static Mutation.Builder[] global(String image) {
        return create(image, restart -> restart, service -> service.setGlobal(GlobalMode.getDefaultInstance()));
    }

    static Mutation.Builder[] create(String image, UnaryOperator<RestartPolicy.Builder> restart,
            UnaryOperator<Service.Builder> mode) {
        RestartPolicy.Builder policy =
                RestartPolicy.newBuilder().setCondition(RestartPolicy.Condition.ANY).setDelay(Durations.fromSeconds(5));
        TaskSpec.Builder spec = TaskSpec.newBuilder()
                .setContainer(ContainerSpec.newBuilder().setImage(image))
                .setRestart(restart.apply(policy));
        return revision(1, spec, mode.apply(Service.newBuilder().setId(ID).setName(ID)));
    }

    Mutation.Builder modify(UnaryOperator<Service.Builder> change) {
        return Mutation.newBuilder().setPutService(change.apply(current().toBuilder()));
    }

    Mutation.Builder[] update(UnaryOperator<TaskSpec.Builder> change) {
        ClusterState state = leader.state();
        long nextNumber = 1 + state.revisionsOf(ID).stream().mapToLong(Revision::getNumber).max().orElse(0);
        TaskSpec.Builder spec = state.currentRevision(current()).orElseThrow().getTask().toBuilder();
        TaskSpec.Builder newSpec = change.apply(spec);
        Mutation.Builder[] mutations = revision(nextNumber, newSpec, current().toBuilder());
        CurrentSpec currentSpec = new CurrentSpec(state, current());
        if (currentSpec.continuesRun(newSpec.build())) {
            mutations[0].getPutRevisionBuilder().setContinuesRun(currentSpec.run());
        }
        return mutations;
    }

    private static Mutation.Builder[] revision(long number, TaskSpec.Builder spec, Service.Builder service) {
        return new Mutation.Builder[]{
            Mutation.newBuilder()
                    .setPutRevision(Revision.newBuilder().setServiceId(ID).setNumber(number).setTask(spec)
                            .setImageDetails(ImageDetails.getDefaultInstance())),
            Mutation.newBuilder().setPutService(service.setRevision(number))};
    }

    // ---- status

    String formatRollout() {
        return leader.state().rollout(ID)
                .map(rollout -> rollout.getState().name().replace("ROLLOUT_STATE_", "").toLowerCase(Locale.ROOT) + ": "
                        + rollout.getMessage())
                .orElse("none");
    }

    String formatSlot(int slot) {
        return leader.state().tasksOfSlot(ID, slot).stream().map(this::describe).collect(Collectors.joining(", "));
    }

    String formatDesiredTasks() {
        return Slot.existingOf(leader.state(), ID)
                .stream()
                .map(slot -> slot.number() + " "
                        + slot.desiredTasks().stream().map(this::describe).collect(Collectors.joining("+")))
                .collect(Collectors.joining(", "));
    }

    String formatPlacement() {
        return leader.state().tasksOfService(ID)
                .stream()
                .filter(TaskStates::isDesired)
                .map(task -> task.getSlot() + "@" + task.getNodeId())
                .collect(Collectors.joining(" "));
    }

    long countRunning(String image) {
        return leader.state().tasksOfService(ID)
                .stream()
                .filter(task -> TaskStates.isRunning(task) && image(leader.state(), task).equals(image))
                .count();
    }

    private String describe(Task task) {
        return image(leader.state(), task) + " " + name(task.getDesired().getState()) + "/"
                + name(task.getStatus().getState());
    }

    private static String name(TaskState state) {
        return state.name().replace("TASK_STATE_", "").toLowerCase(Locale.ROOT);
    }

    static String image(ClusterState state, Task task) {
        return state.revision(task.getServiceId(), task.getRevision())
                .map(revision -> revision.getTask().getContainer().getImage())
                .orElse("?");
    }
}

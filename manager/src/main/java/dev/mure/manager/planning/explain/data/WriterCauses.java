package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.location.ExclusiveMounts;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.WriterFence;
import dev.mure.manager.planning.storage.location.WriterFence.Writer;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.Optional;
import java.util.stream.Stream;

/** Explains the tasks that wait so that an exclusive mount has one writer, and the replicas that share such a mount. */
public record WriterCauses(ClusterState state) {

    private static final Advice AWAIT_STOP =
            new Advice("wait: the old task is killed when its stop grace period has ended", "");

    /** Returns the cause if the task is lost, and any replacement will have to wait for it. */
    public Optional<Cause> ofLost(Task task) {
        // No other node can take over the slot of a global service.
        return new WriterFence(state).asLostWriter(task).filter(_ -> task.getOnlyNodeId().isEmpty())
                .map(writer -> waitingFor(writer, task));
    }

    /** The slot of a task waits for an earlier writer. */
    public Cause waitingFor(Writer writer, Task task) {
        if (!EffectiveTaskState.isLost(state, writer.task())) {
            return new Cause(ProblemKind.DATA_IN_USE, Urgency.URGENCY_NOTE, writer.describeWait(state),
                    () -> AWAIT_STOP).setSince(task.getMeta().getCreatedAt());
        }
        return lost(writer).setKey(ProblemKeys.lostWriter(task.getServiceId())).setUrgencyIf(
                slot -> slot.desiredTasks().stream().anyMatch(other -> EffectiveTaskState.isRunning(state, other)),
                Urgency.URGENCY_WAITS);
    }

    /** Returns the cause if a task gets no node because another replica has its data. */
    public Optional<Cause> ofPending(Task task) {
        return new ExclusiveReplicas(state).waitOf(task).map(wait -> {
            if (wait.data().isOnSharedStorage() && EffectiveTaskState.isLost(state, wait.other())
                    && state.node(wait.other().getNodeId()).isPresent()) {
                return lost(new Writer(wait.other(), wait.data()));
            }
            String summary = task.getStatus().getError();
            return wait.other().getDesired().getState() == TaskState.TASK_STATE_REMOVE
                    ? new Cause(ProblemKind.DATA_IN_USE, Urgency.URGENCY_NOTE, summary, () -> AWAIT_STOP)
                    : new Cause(ProblemKind.SECOND_WRITER, Urgency.URGENCY_BROKEN, summary,
                            () -> runOneReplica(state.service(task.getServiceId()).orElseThrow()));
        });
    }

    /** Notes a service whose replicas keep sharing what looks like a database's data. */
    public Optional<Cause> sharing(Service service) {
        if (!ExclusiveMounts.keepsSharing(state, service)) {
            return Optional.empty();
        }
        return state.currentRevision(service).stream()
                .flatMap(revision -> revision.getTask().getContainer().getMountsList().stream()
                        .filter(mount -> ExclusiveMounts.isMeantForOneWriter(state, service, revision, mount)))
                .filter(mount -> ExclusiveReplicas.shareNow(state, service, mount)).findFirst()
                .map(mount -> new Cause(ProblemKind.REPLICAS_SHARE_DATA, Urgency.URGENCY_NOTE,
                        "several replicas write the same data at " + mount.getTarget()
                                + ", which can destroy a database",
                        () -> runOneReplica(service)));
    }

    private Cause lost(Writer writer) {
        Node node = state.node(writer.task().getNodeId()).orElseThrow();
        String removal = "mure node rm " + ShellQuoting.quote(NodeReference.of(state, node));
        return new Cause(ProblemKind.WRITER_LOST, Urgency.URGENCY_BROKEN, writer.describeWait(state),
                () -> new Advice(
                        "bring " + node.getName() + " back, or make sure that it is switched off and remove it",
                        removal))
                .setSince(UnavailableNodes.downSince(node))
                .setOrigins(() -> UnavailableNodes.origins(Stream.of(node)));
    }

    private static Advice runOneReplica(Service service) {
        String onPurpose = "; if the replicas can share their data, set --share-volumes"
                + Advice.inComposeFile(service, "the label " + ShareVolumes.LABEL + "=true under deploy");
        return service.hasGlobal()
                ? new Advice("constrain the service to one node" + onPurpose, "")
                : new Advice("run one replica" + onPurpose, "mure service scale " + service.getName() + "=1");
    }
}

package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.cluster.UnavailableNodes;
import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.location.DataConflict;
import dev.mure.manager.planning.storage.location.ExclusiveReplicas;
import dev.mure.manager.planning.storage.location.MountClasses;
import dev.mure.manager.planning.storage.location.MountedData;
import dev.mure.manager.planning.storage.location.ServiceFence;
import dev.mure.manager.planning.storage.location.Twins;
import dev.mure.manager.planning.storage.location.WriterFence;
import dev.mure.manager.planning.storage.location.WriterFence.Writer;
import dev.mure.manager.planning.task.EffectiveTaskState;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.TaskStates;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.ShareVolumes;
import dev.mure.v1.Mount;
import dev.mure.v1.MountClass;
import dev.mure.v1.Node;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Explains the tasks that wait so that an exclusive mount has one writer, and the tasks that keep sharing one. */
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
        return lost(writer.task(), writer).setKey(ProblemKeys.lostWriter(task.getServiceId())).setUrgencyIf(
                slot -> slot.desiredTasks().stream().anyMatch(other -> EffectiveTaskState.isRunning(state, other)),
                Urgency.URGENCY_WAITS);
    }

    /** Returns the cause if a task gets no node because another replica has its data. */
    public Optional<Cause> ofPending(Task task) {
        return new ExclusiveReplicas(state).waitOf(task).map(wait -> {
            if (wait.data().isOnSharedStorage() && EffectiveTaskState.isLost(state, wait.other())
                    && state.node(wait.other().getNodeId()).isPresent()) {
                return lost(wait.other(), new Writer(wait.other(), wait.data()));
            }
            String summary = task.getStatus().getError();
            return wait.other().getDesired().getState() == TaskState.TASK_STATE_REMOVE
                    ? new Cause(ProblemKind.DATA_IN_USE, Urgency.URGENCY_NOTE, summary, () -> AWAIT_STOP)
                    : new Cause(ProblemKind.SECOND_WRITER, Urgency.URGENCY_BROKEN, summary,
                            () -> runOneReplica(state.service(task.getServiceId()).orElseThrow()));
        });
    }

    /** The task waits for a twin's task. That is a fault of the set-up, unless the twin's task is on its way out. */
    public Cause waitingForTwin(ServiceFence.Blocker blocker, Service twin, Task task) {
        if (!TaskStates.isDesired(blocker.task()) && !EffectiveTaskState.isLost(state, blocker.task())) {
            return new Cause(ProblemKind.DATA_IN_USE, Urgency.URGENCY_NOTE, blocker.describeWait(state),
                    () -> AWAIT_STOP).setSince(task.getMeta().getCreatedAt());
        }
        if (!TaskStates.isDesired(blocker.task())) {
            return lost(blocker.task(), blocker);
        }
        return new Cause(ProblemKind.SECOND_WRITER, Urgency.URGENCY_BROKEN,
                "only one task may write " + blocker.data().describe() + ", and " + twin.getName() + '.'
                        + blocker.task().getSlot() + " has it",
                () -> new Advice("stop one of the two services, or give it other data; if they can share the data,"
                        + " set --share-volumes on both",
                        twin.hasGlobal() ? "" : "mure service scale " + twin.getName() + "=0"))
                .setSince(task.getMeta().getCreatedAt());
    }

    /** Notes a service whose replicas, or whose twin, keep sharing what looks like a database's data. */
    public List<Cause> sharing(Service service) {
        Optional<Cause> replicas = mountsWith(service, MountClass.Reason.REPLICAS_SHARE)
                .filter(mount -> ExclusiveReplicas.shareNow(state, service, mount)).findFirst()
                .map(mount -> new Cause(ProblemKind.REPLICAS_SHARE_DATA, Urgency.URGENCY_NOTE,
                        "several replicas write the same data at " + mount.getTarget()
                                + ", which can destroy a database",
                        () -> runOneReplica(service)));
        Optional<Cause> twin = mountsWith(service, MountClass.Reason.SERVICES_SHARE)
                .flatMap(mount -> new Twins(state).sharingNow(service, mount).stream()).findFirst()
                .map(this::secondDatabase);
        return Stream.concat(replicas.stream(), twin.stream()).toList();
    }

    private Stream<Mount> mountsWith(Service service, MountClass.Reason reason) {
        List<String> targets = MountClasses.of(state, service).stream().filter(found -> found.getReason() == reason)
                .map(MountClass::getTarget).toList();
        return state.currentRevision(service).stream()
                .flatMap(revision -> revision.getTask().getContainer().getMountsList().stream())
                .filter(mount -> targets.contains(mount.getTarget()));
    }

    private Cause secondDatabase(Twins.Sharing sharing) {
        MountedData data = sharing.data();
        return new Cause(ProblemKind.SECOND_DATABASE, Urgency.URGENCY_NOTE,
                sharing.twin().getName() + " runs the same image on " + data.describe()
                        + state.node(data.nodeId()).map(node -> " on " + node.getName()).orElse(""),
                () -> new Advice("two databases on the same files can destroy them: give one of the services other"
                        + " data; if they can share the data, set --share-volumes on both", ""));
    }

    private Cause lost(Task writer, DataConflict conflict) {
        Node node = state.node(writer.getNodeId()).orElseThrow();
        String removal = "mure node rm " + ShellQuoting.quote(NodeReference.of(state, node));
        return new Cause(ProblemKind.WRITER_LOST, Urgency.URGENCY_BROKEN, conflict.describeWait(state),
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

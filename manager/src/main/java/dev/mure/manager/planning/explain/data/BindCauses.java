package dev.mure.manager.planning.explain.data;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.planning.storage.location.BindLocator;
import dev.mure.manager.planning.storage.location.LocalVolumes;
import dev.mure.manager.planning.storage.location.PathCopies;
import dev.mure.manager.state.events.BindRecords;
import dev.mure.manager.state.spec.BindSources;
import dev.mure.manager.state.spec.ExpandedSpec;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateTime;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PathDeparture;
import dev.mure.v1.Revision;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import dev.mure.v1.TaskSpec;
import dev.mure.v1.TaskState;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Explains bind mounts: a source that a node lacks, and data that a slot has left behind. The advice never creates a
 * second copy of a writable path, because a task could later start on it.
 */
public record BindCauses(ClusterState state) {

    private static final Pattern MISSING_SOURCE = Pattern.compile("bind source path does not exist: (.+)");
    private static final long NOTE_MILLIS = Duration.ofDays(7).toMillis();

    /** Returns the path whose absence made the engine reject the task. */
    public static Optional<String> missingSource(Task task) {
        Matcher matcher = MISSING_SOURCE.matcher(task.getStatus().getError());
        return task.getStatus().getState() == TaskState.TASK_STATE_REJECTED && matcher.find()
                ? Optional.of(BindSources.normalize(matcher.group(1)))
                : Optional.empty();
    }

    /** Notes the slots that have started away from their data, for a week or until a forced update. */
    public Optional<Cause> leftBehind(Service service, long nowMillis) {
        List<PathDeparture> open = BindRecords.of(state, service.getId()).getDeparturesList().stream()
                .filter(departure -> !departure.getIntended() && nowMillis - departure.getClockMillis() < NOTE_MILLIS)
                .toList();
        if (open.isEmpty()) {
            return Optional.empty();
        }
        PathDeparture last = open.getLast();
        return Optional.of(new Cause(ProblemKind.DIRECTORY_LEFT_BEHIND, Urgency.URGENCY_NOTE,
                BindRecords.describe(service, last), () -> adviseOnDepartures(service, open))
                .addDetails(() -> Cause.truncate(open.subList(0, open.size() - 1).reversed(),
                        earlier -> "earlier, " + BindRecords.describe(service, earlier)))
                .setSince(StateTime.wallTime(state, last.getClockMillis())));
    }

    /** Offers a command only if it is clear which node has the data, and a constraint alone leads there. */
    private Advice adviseOnDepartures(Service service, List<PathDeparture> departures) {
        PathDeparture last = departures.getLast();
        String dismiss = "if " + last.getToNodeName() + " has the right data, 'mure service update --force "
                + service.getName() + "' dismisses this note; otherwise ";
        Optional<Node> left = state.node(last.getFromNodeId());
        if (departures.size() > 1 || left.isEmpty() || hasSeveralTasks(service)
                || LocalVolumes.hasNamedVolume(specOf(service))) {
            return new Advice(dismiss
                    + "scale the service to 0, compare the copies, put the right one there, and scale it up again", "");
        }
        return constrainTo(service, left.get(), dismiss,
                "; what was written on " + last.getToNodeName() + " stays there");
    }

    /** Advises on a task that its node rejected for a missing path. */
    public Advice adviseOnMissingSource(Service service, Task failed, String path) {
        String node = Advice.nodeName(state, failed);
        BindLocator locator = new BindLocator(state);
        Collection<String> dataNodes = locator.ownNode(failed).map(Set::of)
                .orElseGet(() -> locator.nodesWithData(service, specOf(service)));
        boolean writable = BindSources.writable(ExpandedSpec.of(state, failed)).contains(path);
        List<String> others = new ArrayList<>(PathCopies.of(state, service).holders(path));
        others.remove(failed.getNodeId());
        if (dataNodes.contains(failed.getNodeId())) {
            return new Advice(node + " has had the service's data, but lacks " + path
                    + ": if that existed, restore it there or mount its disk, and if it is new, add it there; if you have"
                    + " moved all of the data, constrain the service to its new node", "");
        }
        List<Node> holders =
                (dataNodes.isEmpty() ? others : dataNodes).stream().flatMap(id -> state.node(id).stream()).toList();
        if (holders.size() == 1 && (writable || !dataNodes.isEmpty()) && !hasSeveralTasks(service)) {
            return constrainTo(service, holders.getFirst(), holders.getFirst().getName() + " has its data: ",
                    "; to change nodes instead, scale it to 0, move " + path + ", and scale it up again");
        }
        if (!writable || service.hasGlobal()) {
            return new Advice(
                    "provide " + path + " on " + node
                            + ", unless it is another service's data, or keep the service off that node",
                    others.isEmpty() ? "" : constraintCommand(service, "node.hostname!=" + node));
        }
        if (hasSeveralTasks(service) && !others.isEmpty()) {
            return new Advice("constrain the service to the nodes that have " + path
                    + "; replicas on different nodes do not share it",
                    constraintCommand(service, "node.hostname!=" + node));
        }
        return new Advice("constrain the service to the node that has the data of " + path
                + "; if there is no data yet, create the path on one node only",
                constraintCommand(service, "node.hostname==NODE"));
    }

    private Advice constrainTo(Service service, Node node, String prefix, String suffix) {
        String text = "constrain the service to " + node.getName()
                + Advice.inComposeFile(service, "deploy.placement.constraints");
        String command = "mure service update " + new ConstraintFlags(state, service).pinTo(node) + service.getName();
        if (node.getAvailability() != Node.Availability.ACTIVE) {
            text = "make " + node.getName() + " active and " + text;
            command = "mure node update --availability active " + ShellQuoting.quote(NodeReference.of(state, node))
                    + " && " + command;
        }
        if (node.getState() != NodeState.NODE_STATE_READY) {
            text = "bring " + node.getName() + " back, then " + text;
        }
        return new Advice(prefix + text + suffix, command);
    }

    private static String constraintCommand(Service service, String constraint) {
        return "mure service update " + ConstraintFlags.add(constraint) + service.getName();
    }

    private static boolean hasSeveralTasks(Service service) {
        return service.hasGlobal() || service.getReplicated().getReplicas() > 1;
    }

    private TaskSpec specOf(Service service) {
        return state.currentRevision(service).orElseGet(Revision::getDefaultInstance).getTask();
    }
}

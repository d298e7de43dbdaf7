package dev.mure.manager.planning.explain.cluster;

import dev.mure.manager.planning.explain.model.Advice;
import dev.mure.manager.planning.explain.model.Cause;
import dev.mure.manager.planning.explain.model.ProblemKeys;
import dev.mure.manager.planning.explain.model.ProblemKind;
import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import java.util.List;

/** Describes the disks that agents have reported as read-only, failing, hung or filling up. */
public final class DiskCauses {

    private DiskCauses() {}

    /** @param node has a disk fault */
    public static Cause of(ClusterState state, Node node) {
        List<String> faults = NodeConditions.diskFaults(node).stream().map(DiskCauses::describe).toList();
        return new Cause(ProblemKind.DISK_FAULT, Urgency.URGENCY_BROKEN, faults.getFirst(),
                () -> advice(NodeReference.of(state, node)))
                .addDetails(() -> faults.subList(1, faults.size()))
                .addDetails(() -> List.of("its running tasks stay; new ones go to other nodes where they fit"))
                .setKey(ProblemKeys.outage(node.getId()));
    }

    /** The warning is a note, because clients of all releases fail {@code explain --check} for any other urgency. */
    public static Cause filling(ClusterState state, Node node, HostCondition.FillingDisk disk) {
        String first = disk.getDirectoriesList().stream().findFirst().orElse("/");
        boolean full = disk.getNearlyFull();
        String command = disk.getEngine()
                ? "docker image prune --all"
                : "du -xh -d 3 \"$(stat -L -c %m " + ShellQuoting.quote(first) + ")\" | sort -h | tail -n 20";
        return new Cause(ProblemKind.DISK_FILLING, full ? Urgency.URGENCY_BROKEN : Urgency.URGENCY_NOTE,
                "the disk of " + String.join(", ", disk.getDirectoriesList())
                        + (full ? " is nearly full" : " is filling up"),
                () -> new Advice("on " + NodeReference.of(state, node) + ", free space as in 'mure help on-call', or"
                        + " enlarge the disk; this command "
                        + (disk.getEngine() ? "removes unused images" : "lists the largest directories"), command))
                .addDetails(() -> List.of("its free space fell under " + (full ? "5 % and 1 GiB" : "10 % and 5 GiB")
                        + "; the warning ends at 12 % or 6 GiB"))
                .setKey(ProblemKind.DISK_FILLING.code() + '/' + node.getId() + first);
    }

    static String describe(HostCondition.DiskFault fault) {
        return "the disk " + (fault.getDevice().isEmpty() ? "" : fault.getDevice() + " ") + "of " + fault.getDirectory()
                + (fault.getError().isEmpty() ? " hangs" : " fails: " + fault.getError());
    }

    public static Advice advice(String node) {
        return new Advice("on " + node + ", see in the kernel's log why the disk fails, and repair or replace it;"
                + " 'mure node update --availability drain " + ShellQuoting.quote(node) + "' moves the tasks away",
                "dmesg --level=err,crit,warn");
    }
}

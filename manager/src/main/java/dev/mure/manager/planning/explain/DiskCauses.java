package dev.mure.manager.planning.explain;

import dev.mure.manager.state.spec.NodeReference;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.NodeConditions;
import dev.mure.node.ShellQuoting;
import dev.mure.v1.HostCondition;
import dev.mure.v1.Node;
import dev.mure.v1.Urgency;
import java.util.List;

/** Describes the disks that agents have reported as read-only, failing or hung. */
final class DiskCauses {

    private DiskCauses() {}

    /** @param node has a disk fault */
    static Cause of(ClusterState state, Node node) {
        List<String> faults = NodeConditions.diskFaults(node).stream().map(DiskCauses::describe).toList();
        return new Cause(ProblemKind.DISK_FAULT, Urgency.URGENCY_BROKEN, faults.getFirst(),
                () -> advice(NodeReference.of(state, node)))
                .addDetails(() -> faults.subList(1, faults.size()))
                .addDetails(() -> List.of("its running tasks stay; new ones go to other nodes where they fit"))
                .setKey(ProblemKeys.outage(node.getId()));
    }

    static String describe(HostCondition.DiskFault fault) {
        return "the disk " + (fault.getDevice().isEmpty() ? "" : fault.getDevice() + " ") + "of " + fault.getDirectory()
                + (fault.getError().isEmpty() ? " hangs" : " fails: " + fault.getError());
    }

    static Advice advice(String node) {
        return new Advice("on " + node + ", see in the kernel's log why the disk fails, and repair or replace it;"
                + " 'mure node update --availability drain " + ShellQuoting.quote(node) + "' moves the tasks away",
                "dmesg --level=err,crit,warn");
    }
}

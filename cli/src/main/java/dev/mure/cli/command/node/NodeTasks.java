package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.tasks.TaskList;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.NodeView;
import dev.mure.v1.TaskView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure node ps}. Prints the tasks of the nodes that exist, even if others are not found. */
final class NodeTasks implements Command {
    @Override
    public CommandSpec spec() {
        return TaskList.declare(FlagSpecs.command("[OPTIONS] [NODE...]",
                "List the tasks of one or more nodes, by default those of the current node.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.arguments().isEmpty() ? List.of("self") : flags.arguments();
        ListTasksRequest filter = TaskList.filter(invocation);
        List<NodeView> nodes = invocation.client().call(
                ListNodesRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                ListNodesResponse.getDefaultInstance()).getNodesList();
        List<String> ids = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        for (String name : names) {
            List<NodeView> matches = NodeFinder.find(nodes, name);
            if (matches.size() != 1) {
                errors.add(NodeFinder.errorMessage(name, matches));
            } else if (!ids.contains(matches.getFirst().getNode().getId())) {
                ids.add(matches.getFirst().getNode().getId());
            }
        }
        if (!ids.isEmpty()) {
            // The server ORs the nodes of a request, so the node filter is applied here instead.
            ListTasksResponse response =
                    invocation.client().call(filter.toBuilder().clearNodes().addAllNodes(ids).build(),
                            ListTasksResponse.getDefaultInstance());
            StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
            List<TaskView> tasks = new ArrayList<>();
            for (TaskView task : response.getTasksList()) {
                if (filter.getNodesCount() == 0 || filter.getNodesList().contains(task.getNodeName())
                        || filter.getNodesList().contains(task.getTask().getNodeId())) {
                    tasks.add(task);
                }
            }
            TaskList.print(tasks, invocation);
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}

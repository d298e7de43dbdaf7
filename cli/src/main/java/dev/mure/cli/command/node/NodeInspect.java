package dev.mure.cli.command.node;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.ControlCharacters;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.NodeDocument;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.NodeView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure node inspect}. Prints the nodes that exist, even if others are not found. */
final class NodeInspect implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(
                InspectFlags.declare(
                        FlagSpecs.command("[OPTIONS] self|NODE [NODE...]", "Show details of one or more nodes."),
                        "{{.Spec.Availability}}"))
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        List<String> names = flags.requireArguments("NODE");
        boolean pretty = InspectFlags.isPretty(flags);
        ListNodesResponse response = invocation.client().call(
                ListNodesRequest.newBuilder().setConsistency(StaleReads.consistency(flags)).build(),
                ListNodesResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        List<NodeView> nodes = response.getNodesList();
        List<String> errors = new ArrayList<>();
        List<Object> documents = new ArrayList<>();
        for (String name : names) {
            List<NodeView> matches = NodeFinder.find(nodes, name);
            if (matches.size() != 1) {
                errors.add(NodeFinder.errorMessage(name, matches));
            } else if (pretty) {
                invocation.out().append(PrettyNode.print(ControlCharacters.escape(matches.getFirst())));
            } else {
                documents.add(NodeDocument.of(matches.getFirst()));
            }
        }
        if (!pretty) {
            InspectFlags.print(invocation, documents);
        }
        for (String error : errors) {
            invocation.err().append("mure: ").append(error).append('\n');
        }
        return errors.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}

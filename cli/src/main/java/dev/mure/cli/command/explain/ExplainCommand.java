package dev.mure.cli.command.explain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.format.ExplanationText;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure explain}: prints the causes of problems, limited to what fits on one screen. */
public final class ExplainCommand implements Command {
    /** Maximum number of problems to print in full; with more, each is summarized. */
    private static final int MAX_DETAILED = 3;
    private static final int MAX_SHOWN = 8;

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] [SERVICE|STACK|TASK|NODE...]",
                "Explain why something is not running, and what to do next.", "",
                "Without arguments, lists all problems in the cluster. Specify a task by its ID or a name such as"
                        + " web.2.")
                .value("--format", "FORMAT", "'json' or a template such as '{{.Name}} {{.Cause}}'.")
                .footer("", "'mure help troubleshooting' lists all causes.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ExplainResponse response =
                invocation.client().call(ExplainRequest.newBuilder().addAllSubjects(flags.arguments()).build(),
                        ExplainResponse.getDefaultInstance());
        List<Explanation> explanations = response.getExplanationsList();
        if (flags.value("--format") != null) {
            List<Object> documents = new ArrayList<>();
            explanations.forEach(explanation -> documents.add(ExplanationText.document(explanation)));
            InspectFlags.print(invocation, documents);
            return ExitCode.OK;
        }
        if (explanations.isEmpty()) {
            invocation.out()
                    .append(flags.arguments().isEmpty() ? "" : String.join(", ", flags.arguments()) + ": ")
                    .append("no problems found\n");
            return ExitCode.OK;
        }
        boolean detailed = explanations.size() <= MAX_DETAILED;
        for (Explanation explanation : explanations.subList(0, Math.min(MAX_SHOWN, explanations.size()))) {
            for (String line : detailed ? ExplanationText.detailed(explanation) : ExplanationText.brief(explanation)) {
                invocation.out().append(line).append('\n');
            }
        }
        int omitted = Math.max(0, explanations.size() - MAX_SHOWN) + response.getLeftOut();
        if (omitted > 0) {
            invocation.out().append("and " + omitted + " more\n");
        }
        if (!detailed) {
            invocation.out().append("See 'mure explain NAME' for details.\n");
        }
        return ExitCode.OK;
    }
}

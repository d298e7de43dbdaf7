package dev.mure.cli.command.explain;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.InspectFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.format.ExplanationText;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.client.outcome.ProblemRule;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure explain}: prints the causes of problems, limited to what fits on one screen. */
public final class ExplainCommand implements Command {
    /** Maximum number of problems to print in full; with more, each is summarized. */
    private static final int MAX_DETAILED = 3;
    private static final int MAX_SHOWN = 8;
    /** Time that a check allows for an election, and for a manager that has just started and responds slowly. */
    private static final Duration MANAGERS_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Set<String> TRANSIENT_CAUSES = Set.of("no-leader", "manager-silent");

    @Override
    public CommandSpec spec() {
        return FlagSpecs.command("[OPTIONS] [SERVICE|STACK|TASK|NODE...]",
                "Explain why something is not running, and what to do next.", "",
                "Without arguments, lists all problems in the cluster. Specify a task by its ID or a name such as"
                        + " web.2.")
                .flag("--check", "Exit with 1 if there is a problem, and with 3 without a leader. Notes and replicas"
                        + " that are not spread do not count.")
                .value("--format", "FORMAT", "'json' or a template such as '{{.Name}} {{.Cause}}'.")
                .footer("", "'mure help troubleshooting' lists all causes.")
                .build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        if (invocation.flags().isSet("--check")) {
            check(invocation);
        } else {
            print(invocation, explain(invocation));
        }
        return ExitCode.OK;
    }

    private static ExplainResponse explain(Invocation invocation) {
        return invocation.client().call(
                ExplainRequest.newBuilder().addAllSubjects(invocation.flags().arguments()).build(),
                ExplainResponse.getDefaultInstance());
    }

    private static void check(Invocation invocation) {
        TimeSource time = invocation.environment().time();
        ExplainResponse response = explain(invocation);
        long startNanos = time.nanoTime();
        while (mayBeTransient(response) && time.nanoTime() - startNanos < MANAGERS_TIMEOUT.toNanos()) {
            time.sleep(POLL_INTERVAL);
            response = explain(invocation);
        }
        print(invocation, response);
        if (response.getStale()) {
            throw new CommandException(ExitCode.UNREACHABLE, "the check failed: the cluster has no leader");
        }
        List<String> causes = response.getExplanationsList().stream().filter(ProblemRule::isProblem)
                .map(Explanation::getCause).distinct().toList();
        if (!causes.isEmpty()) {
            throw new CommandException(ExitCode.FAILURE, "the check failed: " + String.join(", ", causes));
        }
    }

    private static boolean mayBeTransient(ExplainResponse response) {
        return response.getStale()
                || response.getExplanationsList().stream().map(Explanation::getCause)
                        .anyMatch(TRANSIENT_CAUSES::contains);
    }

    private static void print(Invocation invocation, ExplainResponse response) {
        Flags flags = invocation.flags();
        List<Explanation> explanations = response.getExplanationsList();
        if (flags.value("--format") != null) {
            List<Object> documents = new ArrayList<>();
            explanations.forEach(explanation -> documents.add(ExplanationText.document(explanation)));
            InspectFlags.print(invocation, documents);
            return;
        }
        if (explanations.isEmpty()) {
            invocation.out()
                    .append(flags.arguments().isEmpty() ? "" : String.join(", ", flags.arguments()) + ": ")
                    .append("no problems found\n");
            return;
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
    }
}

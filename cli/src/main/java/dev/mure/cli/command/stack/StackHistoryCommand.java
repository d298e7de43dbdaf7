package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.format.Table;
import dev.mure.cli.format.TerminalText;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ListStackDeploymentsRequest;
import dev.mure.v1.ListStackDeploymentsResponse;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackDeploymentView;
import java.time.Instant;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack history}. */
final class StackHistoryCommand implements Command {

    private static final int WIDTH = 100;
    /** Has room for the author of changes at a manager's socket. */
    private static final int AUTHOR_WIDTH = 34;
    /** The space that the longest number, age and author leave. */
    private static final int OUTCOME_WIDTH = 25;
    private static final String INDENT = "  ";

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS] STACK",
                "List the last ten deployments of a stack, newest first.", "",
                "OUTCOME is in progress, completed, superseded (by the next, before it ended), failed (rolled back"
                        + " because one of its services failed) or rolled back (on request). It also marks the current deployment, the"
                        + " services that a rollback kept because they had upgraded on their data, and a"
                        + " release that failed nearly all requests. 'stack rollback --to' returns to a deployment"
                        + " that has completed. Below each row are the message, the commit, and what the deployment"
                        + " changed; for one that has not completed, its images and the cause."),
                "Print only deployment numbers.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        ListStackDeploymentsResponse response = invocation.client().call(ListStackDeploymentsRequest.newBuilder()
                .setStack(flags.onlyArgument("STACK")).setConsistency(StaleReads.consistency(flags)).build(),
                ListStackDeploymentsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (StackDeploymentView view : response.getDeploymentsList()) {
                invocation.out().append(Long.toString(view.getDeployment().getNumber())).append('\n');
            }
            return ExitCode.OK;
        }
        Instant now = invocation.environment().time().now();
        String format = flags.value("--format");
        if (format == null || format.isEmpty() || format.equals("table")) {
            invocation.out().append(table(response.getDeploymentsList(), now));
            return ExitCode.OK;
        }
        Listing listing = new Listing(List.of(new Listing.Column("Deployment", "DEPLOYMENT"),
                new Listing.Column("StartedSince", "STARTED"), new Listing.Column("StartedAt", "STARTED AT"),
                new Listing.Column("Author", "BY"), new Listing.Column("Outcome", "OUTCOME"),
                new Listing.Column("Commit", "COMMIT"), new Listing.Column("Message", "MESSAGE"),
                new Listing.Column("Images", "IMAGES"), new Listing.Column("Cause", "CAUSE"),
                new Listing.Column("Changes", "CHANGES"), new Listing.Column("Unavailable", "UNAVAILABLE")));
        for (StackDeploymentView view : response.getDeploymentsList()) {
            StackDeployment deployment = view.getDeployment();
            listing.add(Long.toString(deployment.getNumber()), age(deployment, now),
                    DockerText.of(deployment.getStartedAt()), deployment.getAuthor(), outcome(view),
                    ReleaseText.shortCommit(deployment.getCommit()), deployment.getMessage(), images(deployment),
                    deployment.getError(), String.join("; ", view.getChangesList()), view.getUnavailable());
        }
        return FormatFlags.print(listing, invocation);
    }

    /** Puts the texts of any length below their row, so that nothing has to be cut off. */
    private static String table(List<StackDeploymentView> views, Instant now) {
        Table table = new Table().row("DEPLOYMENT", "STARTED", "BY", "OUTCOME");
        for (StackDeploymentView view : views) {
            StackDeployment deployment = view.getDeployment();
            List<String> author = TerminalText.wrap(deployment.getAuthor(), AUTHOR_WIDTH);
            List<String> outcome = TerminalText.wrap(outcome(view), OUTCOME_WIDTH);
            table.row(Long.toString(deployment.getNumber()), age(deployment, now), line(author, 0), line(outcome, 0));
            for (int i = 1; i < Math.max(author.size(), outcome.size()); i++) {
                table.row("", "", line(author, i), line(outcome, i));
            }
            addDetail(table, "Message", List.of(deployment.getMessage()));
            addDetail(table, "Commit", List.of(ReleaseText.shortCommit(deployment.getCommit())));
            addDetail(table, "Changes", view.getChangesList());
            addDetail(table, "Images", List.of(images(deployment)));
            addDetail(table, "Cause", List.of(deployment.getError()));
        }
        return table.print();
    }

    private static void addDetail(Table table, String heading, List<String> texts) {
        String prefix = INDENT + "%-9s".formatted(heading + ':');
        for (String text : texts) {
            for (String line : TerminalText.wrap(text, WIDTH - prefix.length())) {
                table.row(prefix + line);
                prefix = " ".repeat(prefix.length());
            }
        }
    }

    private static String line(List<String> lines, int index) {
        return index < lines.size() ? lines.get(index) : "";
    }

    private static String age(StackDeployment deployment, Instant now) {
        return HumanDuration.ago(DockerText.since(deployment.getStartedAt(), now));
    }

    private static String images(StackDeployment deployment) {
        return String.join(", ", deployment.getImagesList().stream().map(DockerText::withoutDigest).toList());
    }

    private static String outcome(StackDeploymentView view) {
        String outcome = switch (view.getDeployment().getOutcome()) {
            case IN_PROGRESS -> "in progress";
            case COMPLETED -> "completed";
            case SUPERSEDED -> "superseded";
            case FAILED -> "failed";
            case ROLLED_BACK -> "rolled back";
            case UNRECOGNIZED -> "unknown";
        };
        List<String> kept = view.getDeployment().getKeptServicesList();
        return outcome + (view.getCurrent() ? ", current" : "")
                + (kept.isEmpty() ? "" : ", kept " + String.join(" and ", kept))
                + (view.getFailedRequests().isEmpty() ? "" : ", failed its requests");
    }
}

package dev.mure.cli.command.stack;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ListStackDeploymentsRequest;
import dev.mure.v1.ListStackDeploymentsResponse;
import dev.mure.v1.StackDeployment;
import dev.mure.v1.StackDeploymentView;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure stack history}. */
final class StackHistoryCommand implements Command {

    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS] STACK",
                "List the last ten deployments of a stack, newest first.", "",
                "OUTCOME is in progress, completed, superseded (by the next, before it ended), failed (rolled back"
                        + " because one of its services failed) or rolled back (on request). It also marks the current deployment, the"
                        + " services that a rollback kept because they had upgraded on their data, and a"
                        + " release that failed nearly all requests. 'stack rollback --to' returns to a deployment"
                        + " that has completed. IMAGES and CAUSE appear for deployments that have not."),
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
        List<StackDeployment> deployments =
                response.getDeploymentsList().stream().map(StackDeploymentView::getDeployment).toList();
        Listing listing = new Listing(List.of(new Listing.Column("Deployment", "DEPLOYMENT"),
                new Listing.Column("StartedSince", "STARTED"), new Listing.Column("StartedAt", "STARTED AT", false),
                new Listing.Column("Author", "BY"), new Listing.Column("Outcome", "OUTCOME"),
                new Listing.Column("Commit", "COMMIT"), new Listing.Column("Message", "MESSAGE"),
                new Listing.Column("Images", "IMAGES",
                        deployments.stream().anyMatch(entry -> entry.getImagesCount() > 0)),
                new Listing.Column("Cause", "CAUSE",
                        deployments.stream().anyMatch(entry -> !entry.getError().isEmpty())),
                new Listing.Column("Unavailable", "UNAVAILABLE", false)));
        for (StackDeploymentView view : response.getDeploymentsList()) {
            StackDeployment deployment = view.getDeployment();
            listing.add(Long.toString(deployment.getNumber()),
                    HumanDuration
                            .ago(DockerText.since(deployment.getStartedAt(), invocation.environment().time().now())),
                    DockerText.of(deployment.getStartedAt()), deployment.getAuthor(), outcome(view),
                    ReleaseText.shortCommit(deployment.getCommit()), deployment.getMessage(),
                    String.join(", ", deployment.getImagesList().stream().map(DockerText::withoutDigest).toList()),
                    deployment.getError(), view.getUnavailable());
        }
        return FormatFlags.print(listing, invocation);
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

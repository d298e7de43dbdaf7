package dev.mure.cli.command.service;

import dev.mure.cli.command.Command;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.FormatFlags;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.format.HumanDuration;
import dev.mure.cli.format.ImageNames;
import dev.mure.cli.format.Listing;
import dev.mure.cli.process.ExitCode;
import dev.mure.docker.DockerText;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ListRevisionsRequest;
import dev.mure.v1.ListRevisionsResponse;
import dev.mure.v1.Release;
import dev.mure.v1.Revision;
import dev.mure.v1.RevisionFailures;
import dev.mure.v1.RevisionView;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;

/** {@code mure service history}: lists the retained revisions, newest first. */
final class ServiceHistory implements Command {
    @Override
    public CommandSpec spec() {
        return StaleReads.declare(FormatFlags.declareForTables(FlagSpecs.command("[OPTIONS] SERVICE",
                "List the revisions of a service.", "",
                "STATE marks the current revision, stable revisions (all tasks ran them), rejected ones (rolled back"
                        + " from, or judged bad), those that failed nearly all requests, restarts, and the target of 'service"
                        + " rollback'. FAILURES, DIGEST, COMMIT and MESSAGE"
                        + " appear where they tell releases apart."),
                "Print only revision numbers.")).build();
    }

    @Override
    public ExitCode run(Invocation invocation) {
        Flags flags = invocation.flags();
        String service = flags.onlyArgument("SERVICE");
        ListRevisionsResponse response = invocation.client().call(ListRevisionsRequest.newBuilder()
                .setService(service).setConsistency(StaleReads.consistency(flags)).build(),
                ListRevisionsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        List<RevisionView> revisions = response.getRevisionsList();
        if (flags.isSet("--quiet") && flags.value("--format") == null) {
            for (RevisionView view : revisions) {
                invocation.out().append(Long.toString(view.getRevision().getNumber())).append('\n');
            }
            return ExitCode.OK;
        }
        List<Release> releases = revisions.stream().map(RevisionView::getRelease).toList();
        boolean needsDigests = releases.stream().anyMatch(Release::getPushed)
                || ImageNames.areAmbiguous(revisions, ServiceHistory::image, view -> view.getRelease().getDigest());
        Listing listing = new Listing(List.of(new Listing.Column("Revision", "REVISION"),
                new Listing.Column("CreatedSince", "CREATED"), new Listing.Column("Image", "IMAGE"),
                new Listing.Column("State", "STATE"), new Listing.Column("Tasks", "TASKS"),
                new Listing.Column("Failures", "FAILURES", revisions.stream().anyMatch(RevisionView::hasFailures)),
                new Listing.Column("CreatedAt", "CREATED AT", false), new Listing.Column("Digest", "DIGEST", false),
                new Listing.Column("ShortDigest", "DIGEST", needsDigests),
                new Listing.Column("Commit", "COMMIT", releases.stream().anyMatch(Release::hasCommit)),
                new Listing.Column("Message", "MESSAGE",
                        releases.stream().anyMatch(release -> !release.getMessage().isEmpty()))));
        String format = flags.value("--format");
        boolean defaultTable = format == null || format.isEmpty() || format.equals("table");
        for (RevisionView view : revisions) {
            Revision revision = view.getRevision();
            listing.add(Long.toString(revision.getNumber()),
                    HumanDuration.ago(DockerText.since(revision.getMeta().getCreatedAt(),
                            invocation.environment().time().now())),
                    image(view), state(view, defaultTable),
                    Integer.toString(view.getRunningTasks()), failures(view.getFailures()),
                    DockerText.of(revision.getMeta().getCreatedAt()),
                    digest(revision), ReleaseText.shortDigest(view.getRelease().getDigest()),
                    ReleaseText.shortCommit(view.getRelease().getCommit()), view.getRelease().getMessage());
        }
        return FormatFlags.print(listing, invocation);
    }

    private static String image(RevisionView view) {
        return DockerText.withoutDigest(view.getRevision().getTask().getContainer().getImage());
    }

    private static String failures(RevisionFailures failures) {
        return failures.getCount()
                + (failures.getOutOfMemory() == 0 ? "" : " (" + failures.getOutOfMemory() + " out of memory)");
    }

    private static String digest(Revision revision) {
        String pushed = revision.getTask().getContainer().getPushedImage();
        return pushed.isEmpty() ? revision.getImageDigest() : pushed;
    }

    private static String state(RevisionView view, boolean defaultTable) {
        List<String> states = new ArrayList<>();
        if (view.getCurrent()) {
            states.add("current");
        }
        // To a reader, "stable, rejected" contradicts itself. Scripts get both.
        if (view.getRevision().getStable() && !(defaultTable && view.getRevision().getRejected())) {
            states.add("stable");
        }
        if (view.getRevision().getRejected()) {
            states.add("rejected");
        }
        if (!view.getRevision().getFailedRequests().isEmpty() && !view.getRevision().getRejected()) {
            states.add("failed its requests");
        }
        if (view.getRollbackTarget()) {
            states.add("rollback target");
        }
        if (view.getRestart() && defaultTable) {
            states.add("restart");
        }
        return String.join(", ", states);
    }
}

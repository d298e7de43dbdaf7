package dev.mure.agent.volumes;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.v1.VolumeSnapshot;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;

/** Lists the snapshots of a repository and of its successors. */
final class ResticCatalog {

    /** Restic cannot list a bucket, and users delete damaged repositories. So many missing numbers end a search. */
    private static final int SEARCHED_SUCCESSORS = 4;

    /**
     * The snapshots that were found, and why there may be more.
     *
     * @param failedSuccessor the number of the successor that has the failure; 0 if this repository has it
     */
    record Listing(List<VolumeSnapshot> snapshots, Optional<VolumeException> failure, int failedSuccessor) {

        boolean failedWith(VolumeException.Kind kind) {
            return failure.filter(e -> e.is(kind)).isPresent();
        }
    }

    private record Attempt(List<VolumeSnapshot> snapshots, ResticResult result) {}

    private final ResticRunner runner;

    ResticCatalog(ResticRunner runner) {
        this.runner = runner;
    }

    /** Returns the repository that takes backups: this one, unless another cluster has gone on to a successor. */
    ResticRunner current() throws IOException, InterruptedException {
        if (!runner.repository.getSearchSuccessors()) {
            return runner;
        }
        Listing listing = listWithSuccessors(runner.settings.repositoryTimeout());
        if (listing.failure().filter(VolumeException::isRetryable).isPresent()) {
            throw listing.failure().get();
        }
        int last = listing.snapshots().stream().mapToInt(VolumeSnapshot::getRepositoryNumber).max()
                .orElse(runner.number());
        return last == runner.number() ? runner : runner.successor(last);
    }

    /** Returns the snapshots that can be read, oldest first; empty if there is no repository. */
    List<VolumeSnapshot> list() throws IOException, InterruptedException {
        Attempt attempt = attempt(runner.settings.repositoryTimeout());
        if (attempt.result.hasFailed() && !attempt.result.lacksRepository()) {
            throw runner.failure(attempt.result);
        }
        return attempt.snapshots;
    }

    /** Lists only this repository. */
    Listing listing() throws IOException, InterruptedException {
        Attempt attempt = attempt(runner.settings.repositoryTimeout());
        return new Listing(attempt.snapshots, failure(attempt.result), 0);
    }

    private Attempt attempt(Duration timeout) throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        Attempt first = runSnapshots(timeout);
        // A prune may have been at work.
        return first.result.omitsDeletedSnapshot() ? runSnapshots(deadline.remaining()) : first;
    }

    private Attempt runSnapshots(Duration timeout) throws IOException, InterruptedException {
        List<VolumeSnapshot> snapshots = new ArrayList<>();
        ResticResult result =
                runner.run(runner.directory, List.of("snapshots", "--json", "--no-lock", ResticRunner.HOST), output -> {
                    JsonElement parsed = JsonParser.parseReader(new InputStreamReader(output, StandardCharsets.UTF_8));
                    if (parsed instanceof JsonArray array) {
                        array.forEach(json -> snapshots
                                .add(SnapshotTags.parse(json.getAsJsonObject()).setRepositoryNumber(runner.number())
                                        .build()));
                    }
                }, ToolProcess.Check.NONE, Optional.of(timeout));
        snapshots.sort(Comparator.comparing(snapshot -> ProtoTime.toInstant(snapshot.getTime())));
        return new Attempt(snapshots, result);
    }

    private Optional<VolumeException> failure(ResticResult result) {
        if (result.hasFailed()) {
            return result.lacksRepository() ? Optional.empty() : Optional.of(runner.failure(result));
        }
        return result.omission().map(line -> VolumeException
                .permanent("repository " + runner.location + " has unreadable snapshots: " + runner.hideSecrets(line)));
    }

    /**
     * Lists this repository and, if the order asks for it, its successors. One that cannot be read hides no other. Of
     * several failures, this returns the first that may hide the newest snapshot.
     */
    Listing listWithSuccessors(Duration timeout) throws InterruptedException {
        Deadline deadline = Deadline.after(timeout);
        List<VolumeSnapshot> snapshots = new ArrayList<>();
        List<Listing> failed = new ArrayList<>();
        List<Future<Listing>> queries = new ArrayList<>();
        int ahead = runner.repository.getSearchSuccessors() ? SEARCHED_SUCCESSORS : 0;
        for (int i = 0, last = ahead; i <= last; i++) {
            while (queries.size() <= last) {
                int number = runner.number() + queries.size();
                Duration left = queries.size() <= ahead ? timeout : deadline.remaining();
                queries.add(ToolProcess.background(() -> listNumber(number, left)));
            }
            Listing listing = await(queries.get(i), runner.number() + i);
            if (snapshots.addAll(listing.snapshots)) {
                last = i + ahead;
            }
            if (listing.failure.isPresent()) {
                failed.add(listing);
            }
        }
        int newest = snapshots.isEmpty() ? 0 : snapshots.getLast().getRepositoryNumber();
        return failed.stream().filter(listing -> Math.max(listing.failedSuccessor, runner.number()) >= newest)
                .findFirst().or(() -> failed.stream().findFirst())
                .map(listing -> new Listing(snapshots, listing.failure, listing.failedSuccessor))
                .orElseGet(() -> new Listing(snapshots, Optional.empty(), 0));
    }

    private Listing listNumber(int number, Duration timeout) throws IOException, InterruptedException {
        ResticCatalog catalog = new ResticCatalog(runner.successor(number));
        Attempt attempt = catalog.attempt(timeout);
        return listingOf(number, attempt.snapshots, catalog.failure(attempt.result), attempt.result.foundRepository());
    }

    private Listing await(Future<Listing> query, int number) throws InterruptedException {
        try {
            return ToolProcess.await(query, ToolProcess.Check.NONE);
        } catch (IOException e) {
            return listingOf(number, List.of(), Optional.of(VolumeException.of(e)), false);
        }
    }

    private Listing listingOf(int number, List<VolumeSnapshot> snapshots, Optional<VolumeException> failure,
            boolean exists) {
        // An access key may be valid only for the first repository.
        return number == runner.number()
                ? new Listing(snapshots, failure, 0)
                : new Listing(snapshots, failure.filter(e -> exists || e.isRetryable()), number);
    }
}

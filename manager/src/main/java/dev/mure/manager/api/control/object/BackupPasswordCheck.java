package dev.mure.manager.api.control.object;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.AgentQueries;
import dev.mure.manager.api.common.ClusterReads;
import dev.mure.manager.api.common.DryRuns;
import dev.mure.manager.api.common.FanOut;
import dev.mure.manager.api.common.ReconnectGrace;
import dev.mure.manager.api.forwarding.LeaderForwarding;
import dev.mure.manager.planning.storage.backups.BackupRecords;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.spec.BackupPolicies;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Tries the new content of a secret on the repositories whose password it is. */
public final class BackupPasswordCheck {

    private record Repository(NamedObject record, BackupLocation location) {

        String describe() {
            return "the backups of volume " + record.getName() + " at " + BackupPolicies.describe(location);
        }
    }

    private final String secret;
    private final List<Repository> repositories = new ArrayList<>();

    BackupPasswordCheck(ClusterState state, String secret) throws RejectedException {
        this.secret = secret;
        for (NamedObject record : BackupRecords.all(state)) {
            SnapshotQuery.locations(state, record.getVolumeBackups(), Optional.empty()).stream()
                    .filter(location -> location.getDestination().getPasswordSecret().equalsIgnoreCase(secret))
                    .forEach(location -> repositories.add(new Repository(record, location)));
        }
    }

    /**
     * Tries the passwords that a decision would change, and returns the decision with any warnings.
     *
     * @param secrets the names of the secrets that the request writes
     * @throws RejectedException if a repository answers that its new password is wrong
     */
    public static <R> Decision<R> of(Decision<R> decision, List<String> secrets, ClusterState state, ClusterReads reads,
            AgentQueries agents, BiFunction<R, List<String>, R> addWarnings)
            throws RejectedException, InterruptedException {
        List<String> passwords = new ArrayList<>();
        for (String secret : secrets) {
            if (new BackupPasswordCheck(state, secret).isNeeded()) {
                passwords.add(secret);
            }
        }
        if (passwords.isEmpty()) {
            return decision;
        }
        ClusterState updated = DryRuns.stateAfter(decision, state, reads.nowMillis());
        SnapshotQuery query =
                new SnapshotQuery(agents, new ReconnectGrace(reads::stale), updated, LeaderForwarding.timeLeft());
        List<String> warnings = new ArrayList<>();
        for (String secret : passwords) {
            if (!content(state, secret).equals(content(updated, secret))) {
                // The same request may end the use of a repository.
                warnings.addAll(new BackupPasswordCheck(updated, secret).run(query));
            }
        }
        return (pending, nowMillis) -> {
            DecisionResult<R> result = decision.decide(pending, nowMillis);
            return new DecisionResult<>(result.mutations(), result.request(), result.noOp(),
                    addWarnings.apply(result.response(), warnings), result.author());
        };
    }

    private static Optional<ByteString> content(ClusterState state, String secret) {
        return state.objectNamed(KindCase.SECRET, secret).map(object -> object.getSecret().getData());
    }

    boolean isNeeded() {
        return !repositories.isEmpty();
    }

    /**
     * Returns a warning for each repository with snapshots that has given no answer. An outage must not keep anyone
     * from replacing a leaked password.
     *
     * @param query has a state with the new content
     * @throws RejectedException if a repository answers that the password is wrong
     */
    List<String> run(SnapshotQuery query) throws RejectedException, InterruptedException {
        List<SnapshotQuery.Listing> listings = FanOut.queryAll(repositories, repository -> query
                .query(repository.record.getName(), repository.record.getVolumeBackups(), repository.location, false));
        List<String> warnings = new ArrayList<>();
        for (int i = 0; i < listings.size(); i++) {
            SnapshotQuery.Listing listing = listings.get(i);
            Repository repository = repositories.get(i);
            if (listing.listed().getWrongPassword()) {
                throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION, "secret " + secret
                        + ": the new password does not open " + repository.describe() + ": add it there first with"
                        + " 'restic key add', or start new backups with another secret and prefix in --backup-to");
            }
            if (!listing.error().isEmpty() && listing.listed().getSnapshotsCount() == 0
                    && repository.location.hasNewest()) {
                warnings.add("the new password could not be tried on " + repository.describe() + " (" + listing.error()
                        + "): keep the old one until a backup has succeeded");
            }
        }
        return warnings;
    }
}

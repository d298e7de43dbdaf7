package dev.mure.manager.api.control.trust;

import com.google.protobuf.Duration;
import com.google.protobuf.util.Durations;
import dev.mure.docker.StackLabel;
import dev.mure.features.ProtoTime;
import dev.mure.features.SavedLogLimits;
import dev.mure.manager.api.control.swarm.SetHostAccess;
import dev.mure.manager.api.control.swarm.SetStateQuota;
import dev.mure.manager.api.control.swarm.SetTaskHistoryLimit;
import dev.mure.manager.operations.NextState;
import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.operations.domain.SetDomainSettings;
import dev.mure.manager.planning.images.ImageUsage;
import dev.mure.manager.planning.node.NodeGrace;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.node.RandomId;
import dev.mure.v1.CertificateRole;
import dev.mure.v1.Cluster;
import dev.mure.v1.LogLimits;
import dev.mure.v1.Mutation;
import dev.mure.v1.RotateJoinTokenRequest;
import dev.mure.v1.SwarmUpdate;
import dev.mure.v1.UpdateSwarmResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Changes several settings of the cluster in one transaction. Each step sees the result of the steps before it. */
record UpdateSwarm(SwarmUpdate update, JoinTokens tokens, EncryptionKeys keys)
        implements
            Decision<UpdateSwarmResponse> {

    /** The cluster object is written with every change of leader, so it has to stay small. */
    private static final int MAX_SENT_SETTINGS_BYTES = 16 << 10;

    @Override
    public DecisionResult<UpdateSwarmResponse> decide(ClusterState pending, long nowMillis) throws RejectedException {
        long version = EncryptionKeys.requireCluster(pending).getMeta().getVersion();
        if (update.hasVersion() && update.getVersion() != version) {
            throw new RejectedException(RejectedException.Kind.CONFLICT, "update out of sequence");
        }
        List<Mutation> mutations = new ArrayList<>();
        ClusterState state = pending;
        for (Decision<?> step : steps(pending)) {
            List<Mutation> stepMutations = step.decide(state, nowMillis).mutations();
            mutations.addAll(stepMutations);
            state = NextState.of(state, stepMutations, nowMillis);
        }
        return new DecisionResult<>(mutations, Optional.empty(),
                UpdateSwarmResponse.newBuilder().setIndex(NextState.index(pending, mutations))
                        .addAllAddressLimits(update.hasAddressPool() ? SetAddressPool.describeLimits(state) : List.of())
                        .addAllWarnings(new SetDomainSettings(update.getDomainSettings()).warnings(state))
                        .addAllWarnings(update.hasStateQuotaBytes() ? SetStateQuota.warnings(state) : List.of())
                        .build());
    }

    private List<Decision<?>> steps(ClusterState pending) {
        List<Decision<?>> steps = new ArrayList<>();
        if (update.hasSentSettings()) {
            steps.add((Decision<Boolean>) (state, _) -> storeSentSettings(state));
        }
        if (!update.getImportedSwarmId().isEmpty()) {
            steps.add((Decision<Boolean>) (state, _) -> adoptSwarmId(state));
        }
        if (update.hasTaskHistoryLimit()) {
            steps.add(new SetTaskHistoryLimit(update.getTaskHistoryLimit()));
        }
        if (update.hasHostAccess()) {
            steps.add(new SetHostAccess(update.getHostAccess()));
        }
        if (update.hasPruneImagesAfter()) {
            steps.add((Decision<Boolean>) (state, _) -> setImagePruning(state));
        }
        if (update.hasNodeGrace()) {
            steps.add((Decision<Boolean>) (state, _) -> setNodeGrace(state));
        }
        if (update.hasStateQuotaBytes()) {
            steps.add(new SetStateQuota(update.getStateQuotaBytes()));
        }
        if (update.hasAddressPool()) {
            steps.add(new SetAddressPool(update.getAddressPool()));
        }
        if (update.hasLogLimits()) {
            steps.add((Decision<Boolean>) (state, _) -> setLogLimits(state));
        }
        if (update.hasDomainSettings()) {
            steps.add(new SetDomainSettings(update.getDomainSettings()));
        }
        if (update.hasCertificateLifetime()) {
            steps.add(new SetCertificateLifetime(update.getCertificateLifetime()));
        }
        if (update.getRotateWorkerToken()) {
            steps.add(rotateToken(CertificateRole.CERTIFICATE_ROLE_WORKER));
        }
        if (update.getRotateManagerToken()) {
            steps.add(rotateToken(CertificateRole.CERTIFICATE_ROLE_MANAGER));
        }
        // Turning autolock on creates a new key anyway, and turning it off leaves none to rotate.
        if (update.hasAutolock() && update.getAutolock() != EncryptionKeys.unlockKeyOf(pending).isPresent()) {
            steps.add(keys.setAutolock(update.getAutolock()));
        } else if (update.getRotateUnlockKey()) {
            steps.add(keys.rotateUnlockKey());
        }
        return steps;
    }

    private Decision<?> rotateToken(CertificateRole role) {
        return tokens.rotate(RotateJoinTokenRequest.newBuilder().setRole(role).build());
    }

    /** Writes the cluster even if the settings are the same, because a swarm's version rises with every update. */
    private DecisionResult<Boolean> storeSentSettings(ClusterState state) throws RejectedException {
        RequestChecks.require(update.getSentSettingsBytes().size() <= MAX_SENT_SETTINGS_BYTES,
                "the swarm's labels and settings are larger than 16 KiB: use fewer or shorter labels");
        Cluster.Builder cluster =
                EncryptionKeys.requireCluster(state).toBuilder().setSentSettings(update.getSentSettings());
        return new DecisionResult<>(List.of(Mutation.newBuilder().setPutCluster(cluster).build()), Optional.empty(),
                true);
    }

    private DecisionResult<Boolean> setImagePruning(ClusterState state) throws RejectedException {
        Duration delay = update.getPruneImagesAfter();
        boolean never = delay.equals(Duration.getDefaultInstance());
        RequestChecks.require(
                never || (Durations.isValid(delay) && delay.getSeconds() >= ImageUsage.PUSH_GRACE.toSeconds()),
                "prune images after: must be at least 1h, so that a push lasts until its deployment");
        Cluster cluster = EncryptionKeys.requireCluster(state);
        Cluster changed =
                (never ? cluster.toBuilder().clearPruneImagesAfter() : cluster.toBuilder().setPruneImagesAfter(delay))
                        .build();
        return store(cluster, changed);
    }

    private DecisionResult<Boolean> setNodeGrace(ClusterState state) throws RejectedException {
        Duration grace = update.getNodeGrace();
        RequestChecks.require(Durations.isValid(grace) && grace.getSeconds() >= NodeGrace.DEFAULT.toSeconds()
                && grace.getSeconds() <= NodeGrace.MAX.toSeconds(),
                "node grace: must be from " + NodeGrace.DEFAULT.toSeconds() + "s to " + NodeGrace.MAX.toHours() + "h");
        Cluster cluster = EncryptionKeys.requireCluster(state);
        // Storing the default would raise the feature level for nothing.
        return ProtoTime.toDuration(grace).equals(NodeGrace.of(cluster))
                ? DecisionResult.unchanged(false)
                : store(cluster, cluster.toBuilder().setExtendedNodeGrace(grace).build());
    }

    private DecisionResult<Boolean> setLogLimits(ClusterState state) throws RejectedException {
        LogLimits given = update.getLogLimits();
        RequestChecks.require(Durations.isValid(given.getMaxAge()) && !Durations.isNegative(given.getMaxAge())
                && given.getMaxAge().getSeconds() <= SavedLogLimits.MAX_AGE.toSeconds(),
                "log retention: must be from 0 to " + SavedLogLimits.MAX_AGE.toHours() + "h");
        RequestChecks.require(given.getMaxBytes() >= 0, "log size: must not be negative");
        Cluster cluster = EncryptionKeys.requireCluster(state);
        LogLimits.Builder limits = cluster.getLogLimits().toBuilder();
        if (given.hasMaxAge()) {
            limits.setMaxAge(given.getMaxAge());
        }
        if (given.hasMaxBytes()) {
            limits.setMaxBytes(given.getMaxBytes());
        }
        return store(cluster, cluster.toBuilder().setLogLimits(limits).build());
    }

    private static DecisionResult<Boolean> store(Cluster cluster, Cluster changed) {
        return changed.equals(cluster)
                ? DecisionResult.unchanged(false)
                : new DecisionResult<>(List.of(Mutation.newBuilder().setPutCluster(changed).build()), Optional.empty(),
                        true);
    }

    /** Keeps the current id once tools may have stored stacks under it. */
    private DecisionResult<Boolean> adoptSwarmId(ClusterState state) throws RejectedException {
        RequestChecks.require(RandomId.isId(update.getImportedSwarmId()), "imported_swarm_id is not the id of a swarm");
        Cluster cluster = EncryptionKeys.requireCluster(state);
        if (!cluster.getImportedSwarmId().isEmpty() || state.services().stream()
                .anyMatch(service -> StackLabel.stackOf(service.getLabelsList()).isPresent())) {
            return new DecisionResult<>(List.of(), Optional.empty(), false);
        }
        Cluster.Builder changed = cluster.toBuilder().setImportedSwarmId(update.getImportedSwarmId());
        return new DecisionResult<>(List.of(Mutation.newBuilder().setPutCluster(changed).build()), Optional.empty(),
                true);
    }
}

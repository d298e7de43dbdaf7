package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.disk.LogDamagedException;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.SnapshotDamagedException;
import dev.mure.manager.replication.raft.disk.VoteFile;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import java.io.IOException;
import java.net.BindException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.io.CorruptedFileException;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.exceptions.ChecksumException;

/** Starts a member: in an empty directory, to create or join a cluster, or from its existing data. */
public final class RaftBootstrap {

    private static final Duration FIRST_TERM_TIMEOUT = Duration.ofSeconds(30);

    private RaftBootstrap() {}

    /**
     * Creates a single-member cluster. Returns once the member is the leader.
     *
     * @throws RaftStartException if the directory already belongs to a cluster, or the member cannot start
     */
    public static RaftMember initialise(RaftSettings settings, PeerTls tls, DataKeys keys, String clusterId,
            String nodeId) throws RaftStartException, InterruptedException {
        return initialise(settings, clusterId, nodeId, RaftEnvironment.production(tls, keys));
    }

    /**
     * Creates a member without peers that waits for the leader to admit it ({@link VoterChanges#admit}).
     * Returns once the member is listening.
     *
     * @param keys must contain the cluster's keys before the member is admitted
     * @throws RaftStartException if the directory already belongs to a cluster, or the member cannot start
     */
    public static RaftMember join(RaftSettings settings, PeerTls tls, DataKeys keys, String clusterId, UUID groupId,
            String nodeId) throws RaftStartException {
        return join(settings, clusterId, groupId, nodeId, RaftEnvironment.production(tls, keys));
    }

    /**
     * Restarts a member from its data directory. Returns once the member is listening; the state is then that of the
     * latest snapshot, and shortly afterwards the state that the member had applied before.
     *
     * @throws RaftStartException if the directory belongs to no cluster, a file in it is missing or corrupt, or the
     *     member cannot start
     */
    public static RaftMember restart(RaftSettings settings, PeerTls tls, DataKeys keys) throws RaftStartException {
        return restart(settings, RaftEnvironment.production(tls, keys));
    }

    static RaftMember initialise(RaftSettings settings, String clusterId, String nodeId, RaftEnvironment environment)
            throws RaftStartException, InterruptedException {
        RaftIdentity identity = RaftIdentity.generate(clusterId, UUID.randomUUID(), nodeId);
        RaftPeer self = RaftPeer.newBuilder().setId(identity.peerId()).setAddress(settings.advertisedAddress()).build();
        RaftMember member = create(settings, identity, List.of(self), environment);
        try {
            // The membership is recorded only by the first log entry.
            member.feed().awaitLog(0, FIRST_TERM_TIMEOUT);
            identity.commit(settings);
            return member;
        } catch (IOException | TimeoutException e) {
            member.close();
            throw new RaftStartException("can't create the cluster in " + settings.dataDir() + ": " + e.getMessage(),
                    e);
        }
    }

    static RaftMember join(RaftSettings settings, String clusterId, UUID groupId, String nodeId,
            RaftEnvironment environment)
            throws RaftStartException {
        RaftIdentity identity = RaftIdentity.generate(clusterId, groupId, nodeId);
        RaftMember member = create(settings, identity, List.of(), environment);
        try {
            identity.commit(settings);
            return member;
        } catch (IOException e) {
            member.close();
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
    }

    static RaftMember restart(RaftSettings settings, RaftEnvironment environment) throws RaftStartException {
        RaftIdentity identity = RaftIdentity.load(settings)
                .orElseThrow(() -> new RaftStartException(settings.dataDir() + " belongs to no cluster yet"));
        List<RaftPeer> members;
        try {
            VoteFile.requireTerm(identity.groupDir(settings).resolve("current"), 0);
            VotersFile.repair(settings, identity);
            // Ratis falls back to these members if an append removes the stored membership, which a crash during a
            // snapshot's installation can leave ahead of the log.
            members = VotersFile.members(settings, identity);
        } catch (IOException e) {
            throw toStartException(settings, e);
        }
        // Ratis rejects a group that lacks this member, as that of a member that is joining or leaving does.
        boolean isListed = members.stream().anyMatch(peer -> peer.getId().toString().equals(identity.peerId()));
        return start(settings, identity, isListed ? members : List.of(), environment);
    }

    private static RaftMember create(RaftSettings settings, RaftIdentity identity, List<RaftPeer> initialMembers,
            RaftEnvironment environment) throws RaftStartException {
        Optional<RaftIdentity> existing = RaftIdentity.load(settings);
        if (existing.isPresent()) {
            throw new RaftStartException(
                    settings.dataDir() + " belongs to cluster " + existing.get().clusterId() + " already");
        }
        try {
            RaftIdentity.beginCreation(settings);
        } catch (IOException e) {
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
        return start(settings, identity, initialMembers, environment);
    }

    private static RaftMember start(RaftSettings settings, RaftIdentity identity, List<RaftPeer> initialMembers,
            RaftEnvironment environment) throws RaftStartException {
        try {
            RaftMember member = new RaftMember(settings, identity, initialMembers, environment);
            member.start();
            return member;
        } catch (IOException e) {
            throw toStartException(settings, e);
        }
    }

    /** Translates a failure into an exception with an actionable message. */
    private static RaftStartException toStartException(RaftSettings settings, Throwable failure) {
        Throwable root = failure;
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof BindException || message.startsWith("bind(")) {
                return new RaftStartException("can't listen on port " + settings.port() + ": " + message, failure);
            }
            if (message.contains("already locked")) {
                return new RaftStartException(settings.raftDir() + " is in use by another process", failure);
            }
            if (cause instanceof LogDamagedException || cause instanceof ChecksumException
                    || cause instanceof CorruptedFileException) {
                return new RaftStartException("the log in " + settings.raftDir() + " is damaged (" + message
                        + "): it was not truncated, because it may hold acknowledged entries; restore the file, or"
                        + " remove this node on another manager, empty " + settings.dataDir()
                        + " and join as a new manager",
                        failure);
            }
            if (cause instanceof SnapshotDamagedException) {
                return new RaftStartException(message + "; restore the file, or empty " + settings.dataDir()
                        + " and join as a new manager", failure);
            }
            root = cause;
        }
        return new RaftStartException("the log in " + settings.raftDir() + " can't be opened: " + root, failure);
    }
}

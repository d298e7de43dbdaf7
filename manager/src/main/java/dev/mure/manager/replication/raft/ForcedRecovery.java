package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.disk.RecoveryMarker;
import dev.mure.manager.replication.raft.disk.VotersFile;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.Deadline;
import dev.mure.v1.ManagerHistory;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Turns a member of a cluster that has permanently lost its quorum into a single-member cluster, with the state that
 * the member has. Entries that others acknowledged but this member never received are lost, so the operator must
 * compare the members and pick the one with the newest entry. The other members must not return: together they would
 * still be a quorum of the old cluster.
 *
 * <p>Operates on the data directory of a stopped manager.
 */
public final class ForcedRecovery {

    private static final Duration LEADER_DISCOVERY_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration LEADERSHIP_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /**
     * The Raft position of a surviving member.
     *
     * @param lastTerm the term of its last entry; the member with the higher term, then the higher index, is more up to
     *     date
     * @param lastIndex the log index of its last entry
     * @param stateIndex the state index that it had applied when it last received the commit index
     * @param voters the voting members
     */
    public record Survivor(RaftIdentity identity, long lastTerm, long lastIndex, long stateIndex, List<Voter> voters) {
        public Survivor {
            voters = List.copyOf(voters);
        }
    }

    private ForcedRecovery() {}

    /**
     * Returns the member's Raft position. The member briefly takes part in its cluster.
     *
     * @throws RaftStartException if the member cannot start, or if the cluster has a leader and so needs no recovery
     */
    public static Survivor inspect(RaftSettings settings, PeerTls tls, DataKeys keys)
            throws RaftStartException, InterruptedException {
        return inspect(settings, RaftEnvironment.production(tls, keys));
    }

    static Survivor inspect(RaftSettings settings, RaftEnvironment environment)
            throws RaftStartException, InterruptedException {
        return inspect(settings, environment, false);
    }

    /**
     * Starts the member briefly to read its Raft position.
     *
     * @param changesAddress true if the member is to get a new address; a sole voter is then expected to elect itself,
     *     which is no reason to abort
     */
    private static Survivor inspect(RaftSettings settings, RaftEnvironment environment, boolean changesAddress)
            throws RaftStartException, InterruptedException {
        try (RaftMember member = RaftBootstrap.restart(settings, environment)) {
            if (changesAddress && member.voters().size() == 1) {
                awaitLeadership(member);
            } else {
                requireNoLeader(member);
            }
            TermIndex last = member.lastEntry().orElse(TermIndex.INITIAL_VALUE);
            return new Survivor(member.identity(), last.getTerm(), last.getIndex(), member.feed().current().index(),
                    member.voters().stream().sorted(Comparator.comparing(Voter::peerId)).toList());
        }
    }

    private static void requireNoLeader(RaftMember member) throws RaftStartException, InterruptedException {
        Deadline deadline = Deadline.after(LEADER_DISCOVERY_TIMEOUT);
        while (!deadline.isExpired()) {
            Optional<String> leader = member.leaderPeerId();
            requireRunning(member);
            // A diverged member hears from the leader only until the two have compared their histories.
            if (leader.isPresent()) {
                member.histories().awaitComparable(leader.get(), LEADER_DISCOVERY_TIMEOUT, LEADER_DISCOVERY_TIMEOUT);
            }
            for (ManagerHistory other : member.histories().current().conflicting()) {
                if (other.getHasLeader() || leader.isPresent()) {
                    throw new RaftStartException("the other managers have a leader, and lack changes that this one has:"
                            + " to recover those, stop all other managers first");
                }
            }
            if (leader.isPresent()) {
                throw new RaftStartException(leader.get() + " leads the cluster: there is nothing to recover");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    /**
     * Makes the member the only voter. Returns after it has become the leader once.
     *
     * @param settings the settings with the address at which the other members know it
     * @param newSettings the settings with its future address
     * @return the member's position before the recovery
     * @throws RaftStartException in the same cases as {@link #inspect}, or if the directory cannot be written
     */
    public static Survivor forceNewCluster(RaftSettings settings, RaftSettings newSettings, PeerTls tls, DataKeys keys)
            throws RaftStartException, InterruptedException {
        return forceNewCluster(settings, newSettings, RaftEnvironment.production(tls, keys));
    }

    static Survivor forceNewCluster(RaftSettings settings, RaftSettings newSettings, RaftEnvironment environment)
            throws RaftStartException, InterruptedException {
        boolean moved = !newSettings.advertisedAddress().equals(settings.advertisedAddress());
        Survivor survivor = inspect(settings, environment, moved);
        try {
            // The newest configuration wins, so this one must come after every entry in the log.
            TermIndex afterLastEntry = TermIndex.valueOf(survivor.lastTerm(), survivor.lastIndex() + 1);
            writeRecovery(settings, survivor.identity(), moved, singleMemberConfiguration(afterLastEntry,
                    survivor.identity().peerId(), newSettings.advertisedAddress()));
        } catch (IOException e) {
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
        try (RaftMember member = RaftBootstrap.restart(newSettings, environment)) {
            awaitLeadership(member);
        }
        return survivor;
    }

    private static void writeRecovery(RaftSettings settings, RaftIdentity identity, boolean moved,
            LogEntryProto membership) throws IOException {
        RecoveryMarker marker = new RecoveryMarker(settings);
        boolean wasMarked = marker.exists();
        try {
            marker.write(moved);
            VotersFile.overwrite(settings, identity, membership);
        } catch (IOException e) {
            // With the marker, the member would demote the others if it ever led its old cluster.
            if (!wasMarked && !VotersFile.configuration(settings, identity).equals(Optional.of(membership))) {
                marker.delete();
            }
            throw e;
        }
    }

    private static void awaitLeadership(RaftMember member) throws RaftStartException, InterruptedException {
        Deadline deadline = Deadline.after(LEADERSHIP_TIMEOUT);
        while (member.openTerm().isEmpty()) {
            requireRunning(member);
            if (deadline.isExpired()) {
                throw new RaftStartException("the member is not the leader after " + LEADERSHIP_TIMEOUT.toSeconds()
                        + " s though it is the only voter: check its log");
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static void requireRunning(RaftMember member) throws RaftStartException {
        if (member.fatalError().isDone()) {
            throw new RaftStartException(member.fatalError().join().message());
        }
    }

    /** Returns the configuration entry of a single-member cluster. */
    static LogEntryProto singleMemberConfiguration(TermIndex position, String peerId, String address) {
        return LogEntryProto.newBuilder()
                .setTerm(position.getTerm())
                .setIndex(position.getIndex())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addPeers(RaftPeerProto.newBuilder()
                                .setId(ByteString.copyFromUtf8(peerId))
                                .setAddress(address)))
                .build();
    }
}

package dev.mure.manager.replication.raft;

import dev.mure.manager.replication.raft.disk.DurableFiles;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.RaftStartException;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.node.Deadline;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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
 * Makes a cluster of one out of a member whose cluster has lost its majority for good, with the state that it has. What others
 * acknowledged and this member never got is lost, so the member with the newest entry is the one to take; the operator has to compare.
 * The other members must not come back: together they would still be a majority of the old cluster.
 *
 * <p>Works on the directory of a manager that does not run.
 */
public final class ForcedRecovery {

    private static final String MARK = "raft-recovered";
    /** In the mark if the member has another address than the agents know. */
    private static final String MOVED = "moved";
    private static final Duration LOOK_FOR_LEADER = Duration.ofSeconds(3);
    private static final Duration TAKE_OVER = Duration.ofSeconds(30);
    private static final Duration POLL = Duration.ofMillis(20);

    /**
     * What a member has.
     *
     * @param lastTerm term of its newest entry; of two members the one with the higher term, then the higher index has more
     * @param lastIndex log index of its newest entry
     * @param stateIndex state index of what it had applied when it was last told how far the log is committed
     * @param voters who votes
     */
    public record Survivor(RaftIdentity identity, long lastTerm, long lastIndex, long stateIndex, List<Voter> voters) {
        public Survivor {
            voters = List.copyOf(voters);
        }
    }

    private ForcedRecovery() {}

    /**
     * Looks what a member has. It takes part in its cluster for a moment.
     *
     * @throws RaftStartException if it can't start, or if a leader is there, so that nothing is to be recovered
     */
    public static Survivor look(RaftSettings settings, PeerTls tls, DataKeys keys)
            throws RaftStartException, InterruptedException {
        return look(settings, RaftEnvironment.real(tls, keys));
    }

    static Survivor look(RaftSettings settings, RaftEnvironment environment)
            throws RaftStartException, InterruptedException {
        return look(settings, environment, false);
    }

    /** @param moves the member is to have another address, for which one that is alone leads in vain */
    private static Survivor look(RaftSettings settings, RaftEnvironment environment, boolean moves)
            throws RaftStartException, InterruptedException {
        try (RaftMember member = RaftBootstrap.restart(settings, environment)) {
            if (moves && member.voters().size() == 1) {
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
        Deadline end = Deadline.in(LOOK_FOR_LEADER);
        while (!end.isOver()) {
            Optional<String> leader = member.leaderPeerId();
            if (member.died().isDone()) {
                throw new RaftStartException(member.died().join().message());
            }
            if (leader.isPresent()) {
                throw new RaftStartException(leader.get() + " leads the cluster: there is nothing to recover");
            }
            Thread.sleep(POLL);
        }
    }

    /**
     * Makes the member the only one. Returns when it has led once.
     *
     * @param settings with the address at which the others know it
     * @param next with the one that it is to have
     * @return what the cluster was made of
     * @throws RaftStartException as {@link #look}, or if the directory can't be written
     */
    public static Survivor forceNewCluster(RaftSettings settings, RaftSettings next, PeerTls tls, DataKeys keys)
            throws RaftStartException, InterruptedException {
        return forceNewCluster(settings, next, RaftEnvironment.real(tls, keys));
    }

    static Survivor forceNewCluster(RaftSettings settings, RaftSettings next, RaftEnvironment environment)
            throws RaftStartException, InterruptedException {
        boolean moved = !next.advertisedAddress().equals(settings.advertisedAddress());
        Survivor survivor = look(settings, environment, moved);
        try {
            DurableFiles.write(settings.dataDir().resolve(MARK),
                    (moved ? MOVED : "").getBytes(StandardCharsets.UTF_8));
            Path configuration = survivor.identity().groupDir(settings).resolve("current").resolve("raft-meta.conf");
            // The newest configuration wins, so this one has to lie behind everything that is in the log.
            TermIndex behindAll = TermIndex.valueOf(survivor.lastTerm(), survivor.lastIndex() + 1);
            DurableFiles.write(configuration,
                    alone(behindAll, survivor.identity().peerId(), next.advertisedAddress()).toByteArray());
        } catch (IOException e) {
            throw new RaftStartException("can't write to " + settings.dataDir() + ": " + e.getMessage(), e);
        }
        try (RaftMember member = RaftBootstrap.restart(next, environment)) {
            awaitLeadership(member);
        }
        return survivor;
    }

    private static void awaitLeadership(RaftMember member) throws RaftStartException, InterruptedException {
        Deadline end = Deadline.in(TAKE_OVER);
        while (member.openTerm().isEmpty()) {
            if (end.isOver()) {
                throw new RaftStartException("the member does not lead after " + TAKE_OVER.toSeconds()
                        + " s though it is alone: look at its log");
            }
            Thread.sleep(POLL);
        }
    }

    /** The configuration of a cluster that one member is alone in. */
    static LogEntryProto alone(TermIndex position, String peerId, String address) {
        return LogEntryProto.newBuilder()
                .setTerm(position.getTerm())
                .setIndex(position.getIndex())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder()
                        .addPeers(RaftPeerProto.newBuilder()
                                .setId(ByteString.copyFromUtf8(peerId))
                                .setAddress(address)))
                .build();
    }

    static boolean isMarked(RaftSettings settings) {
        return Files.exists(settings.dataDir().resolve(MARK));
    }

    static boolean isMoved(RaftSettings settings) throws IOException {
        return isMarked(settings) && Files.readString(settings.dataDir().resolve(MARK)).equals(MOVED);
    }

    static void unmark(RaftSettings settings) throws IOException {
        Files.deleteIfExists(settings.dataDir().resolve(MARK));
        DurableFiles.force(settings.dataDir());
    }
}

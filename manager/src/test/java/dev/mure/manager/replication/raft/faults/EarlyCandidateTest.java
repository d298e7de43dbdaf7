package dev.mure.manager.replication.raft.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.CommitOutcome;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis bug: it activates a new member as soon as the leader has written the configuration entry. A
 * member that was activated by a heartbeat and then received nothing for an election timeout did not find itself in the
 * configuration and shut down. In a cluster of two, that stopped both members.
 */
@Timeout(120)
class EarlyCandidateTest {

    @TempDir
    Path dir;

    @Test
    void aNewMemberStaysInitializingUntilItsConfigurationEntryArrives() throws Exception {
        AtomicBoolean admitted = new AtomicBoolean();
        CompletableFuture<AppendEntriesRequestProto> heartbeat = new CompletableFuture<>();
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            RaftMember joiner = cluster.startJoiner("n1");
            cluster.network().beforeAppend(append -> {
                if (listsMember(append, joiner)) {
                    admitted.set(true);
                    heartbeat.orTimeout(TestCluster.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS).join();
                } else if (admitted.get()) {
                    heartbeat.complete(append);
                }
            });
            cluster.admit(joiner);

            assertThat(heartbeat.join().getInitializing()).as("asked to wait until the entry has arrived").isTrue();
            assertThat(cluster.commit("a", "with both")).isInstanceOf(CommitOutcome.Applied.class);
        }
    }

    /** True if the request carries a configuration entry that lists the member. */
    private static boolean listsMember(AppendEntriesRequestProto append, RaftMember member) {
        return append.getEntriesList()
                .stream()
                .flatMap(entry -> entry.getConfigurationEntry().getPeersList().stream())
                .anyMatch(peer -> peer.getId().toStringUtf8().equals(member.peerId()));
    }
}

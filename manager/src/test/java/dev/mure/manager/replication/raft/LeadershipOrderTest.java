package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Guards against a Ratis pitfall: its leadership callbacks can arrive out of order, and it may report a member as
 * leader that is not.
 */
@Timeout(120)
@Tag("long")
@Tag("raft")
class LeadershipOrderTest {

    @TempDir
    Path dir;

    private record Event(boolean opened, long term) {}

    private static final class Recorder implements LeadershipListener {

        private final List<Event> events = new CopyOnWriteArrayList<>();
        private final Set<String> threads = new HashSet<>();
        private final AtomicInteger leadersFound = new AtomicInteger();

        @Override
        public void onTermOpened(LeaderTerm term) {
            threads.add(Thread.currentThread().getName());
            events.add(new Event(true, term.number()));
        }

        @Override
        public void onTermClosed(LeaderTerm term) {
            threads.add(Thread.currentThread().getName());
            assertThat(term.isOpen()).isFalse();
            events.add(new Event(false, term.number()));
        }

        @Override
        public void onLeaderFound() {
            leadersFound.incrementAndGet();
        }
    }

    @Test
    void listenersSeeEachTermOpenAndCloseInOrder() throws Exception {
        List<Recorder> recorders = new ArrayList<>();
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            for (RaftMember member : cluster.members()) {
                Recorder recorder = new Recorder();
                recorders.add(recorder);
                member.addLeadershipListener(recorder);
            }
            for (int i = 0; i < 5; i++) {
                RaftMember leader = cluster.leader();
                leader.transferLeadership(TestCluster.TIMEOUT);
                cluster.commitWithRetry("n" + i, "after a change");
            }
        }
        Set<Long> terms = new HashSet<>();
        for (Recorder recorder : recorders) {
            assertThat(recorder.leadersFound).hasPositiveValue();
            assertThat(recorder.threads).allMatch("raft-leadership-listener"::equals);
            long last = 0;
            for (int i = 0; i < recorder.events.size(); i += 2) {
                Event opened = recorder.events.get(i);
                assertThat(opened.opened()).isTrue();
                assertThat(opened.term()).isGreaterThan(last);
                last = opened.term();
                assertThat(recorder.events.get(i + 1)).isEqualTo(new Event(false, last));
                assertThat(terms.add(last)).as("term %d is opened by one member only", last).isTrue();
            }
        }
        assertThat(terms).hasSizeGreaterThanOrEqualTo(5);
    }

    @Test
    void aClosedTermIsFollowedByANewOne() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            RaftMember member = cluster.leader();
            LeaderTerm first = member.openTerm().orElseThrow();
            first.close("the test says so");
            TestCluster.awaitTrue("a new term", () -> member.openTerm().isPresent());
            LeaderTerm second = member.openTerm().orElseThrow();
            assertThat(second.number()).isGreaterThan(first.number());
            assertThat(first.isOpen()).isFalse();
            assertThat(TestCluster.awaitOutcome(first.submit(TestCluster.put(first, "a", "old"))))
                    .isInstanceOf(CommitOutcome.Dropped.class);
            assertThat(TestCluster.awaitOutcome(second.submit(TestCluster.put(second, "a", "new"))))
                    .isInstanceOf(CommitOutcome.Applied.class);
        }
    }

    @Test
    void aListenerThatThrowsClosesTheTerm() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            RaftMember member = cluster.leader();
            LeaderTerm first = member.openTerm().orElseThrow();
            member.addLeadershipListener(new FailingOnce());
            TestCluster.awaitTrue("the term is closed", () -> !first.isOpen());
            assertThat(cluster.commitWithRetry("a", "in the next term").stateIndex()).isEqualTo(1);
        }
    }

    private static final class FailingOnce implements LeadershipListener {
        private boolean failed;

        @Override
        public void onTermOpened(LeaderTerm term) {
            if (!failed) {
                failed = true;
                throw new IllegalStateException("on purpose");
            }
        }

        @Override
        public void onTermClosed(LeaderTerm term) {}
    }

    @Test
    void transfersLeadership() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember leader = cluster.leader();
            assertThat(leader.transferLeadership(Duration.ofSeconds(5))).isTrue();
            assertThat(leader.openTerm()).isEmpty();
            assertThat(cluster.leader()).isNotSameAs(leader);
            assertThat(leader.transferLeadership(Duration.ofSeconds(5))).as("no leadership to transfer").isTrue();
        }
    }

    @Test
    void transfersLeadershipToTheUpToDateFollower() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 3)) {
            RaftMember leader = cluster.leader();
            RaftMember dead = cluster.followers().getFirst();
            RaftMember alive = cluster.followers().getLast();
            cluster.stop(dead);
            cluster.commit("a", "alpha");
            assertThat(leader.transferLeadership(Duration.ofSeconds(5))).isTrue();
            TestCluster.awaitTrue("the responsive member is the leader", () -> alive.openTerm().isPresent());
        }
    }
}

package dev.mure.manager.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.features.FeatureLevel;
import dev.mure.lab.FreePorts;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.raft.disk.RaftIdentity;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.disk.SnapshotPolicy;
import dev.mure.manager.replication.raft.feed.Subscription.StateChange;
import dev.mure.manager.replication.raft.voters.Voter;
import dev.mure.manager.replication.raft.workarounds.PeerOnlyFilter;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.manager.state.store.StateDelta;
import dev.mure.node.Directories;
import dev.mure.v1.Batch;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import dev.mure.v1.Transaction;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.apache.ratis.conf.RaftProperties;

/** An in-process cluster with real Ratis and gRPC on loopback, and a network that can be partitioned. */
public final class TestCluster implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    public static final String CLUSTER_ID = "test-cluster";

    private final Path dir;
    private final UnaryOperator<RaftSettings> settings;
    private final Consumer<RaftProperties> tuning;
    private final PeerNetwork network = new PeerNetwork();
    private final List<RaftMember> members = new ArrayList<>();
    private final List<RaftSettings> memberSettings = new ArrayList<>();
    private final Set<RaftMember> stopped = new HashSet<>();
    private final Map<Path, DataKeys> keys = new HashMap<>();
    private KeyRing initialKeys = TestKeys.RING;
    private int createdCount;

    public TestCluster(Path dir, UnaryOperator<RaftSettings> settings, Consumer<RaftProperties> tuning) {
        this.dir = dir;
        this.settings = settings;
        this.tuning = tuning;
    }

    public TestCluster(Path dir) {
        this(dir, settings -> settings, properties -> {});
    }

    /** Creates a cluster of the given size. The first member is the leader. */
    public static TestCluster of(Path dir, int size) throws Exception {
        return new TestCluster(dir).grow(size);
    }

    /** Returns an empty cluster whose members take snapshots and purge their logs very frequently. */
    public static TestCluster withFrequentSnapshots(Path dir) {
        SnapshotPolicy frequent = new SnapshotPolicy(10, 64 << 10, Duration.ofHours(1), 1, 2);
        return new TestCluster(dir, settings -> settings.withSnapshots(frequent), properties -> {});
    }

    public TestCluster grow(int size) throws Exception {
        if (members.isEmpty()) {
            initialise("n0");
        }
        while (members.size() < size) {
            admit(startJoiner("n" + members.size()));
        }
        return this;
    }

    /** Starts the first member of a new cluster. */
    public RaftMember initialise(String nodeId) throws Exception {
        RaftSettings first = freshSettings();
        RaftMember member = RaftBootstrap.initialise(first, CLUSTER_ID, nodeId, environment(first));
        add(member, first);
        return member;
    }

    /** Starts the first member of a cluster that is restored from the given state. */
    public RaftMember restored(ClusterState state) throws Exception {
        RaftSettings fresh = freshSettings();
        RaftIdentity _ = RestoredMember.write(fresh, keysOf(fresh), CLUSTER_ID, "n0", state);
        RaftMember member = RaftBootstrap.restart(fresh, environment(fresh));
        add(member, fresh);
        return member;
    }

    /** Starts a member that waits to be admitted. */
    public RaftMember startJoiner(String nodeId) throws Exception {
        return startJoiner(nodeId, members.getFirst().identity().groupId());
    }

    /** Starts a member that waits to be admitted to the given group. */
    public RaftMember startJoiner(String nodeId, UUID groupId) throws Exception {
        RaftSettings fresh = freshSettings();
        RaftMember member = RaftBootstrap.join(fresh, CLUSTER_ID, groupId, nodeId, environment(fresh));
        add(member, fresh);
        return member;
    }

    /** Admits the member. Retries on the next leader if leadership changes meanwhile, which happens on a busy host. */
    public void admit(RaftMember member) throws Exception {
        await("admission").atMost(TIMEOUT.multipliedBy(2)).pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(NotLeaderException.class).until(() -> {
                    leader().voterChanges().admit(new Voter(member.peerId(), settingsOf(member).advertisedAddress()),
                            TIMEOUT);
                    return true;
                });
        awaitTrue("the member is a voter", () -> member.isVoter(member.peerId()));
    }

    public static RaftSettings withCommitTimeout(RaftSettings settings, Duration timeout) {
        return new RaftSettings(settings.dataDir(), settings.bindHost(), settings.port(), settings.advertisedAddress(),
                settings.electionTimeoutMin(), settings.electionTimeoutMax(), timeout, settings.snapshots());
    }

    public RaftSettings settingsOf(RaftMember member) {
        return memberSettings.get(members.indexOf(member));
    }

    public List<RaftMember> members() {
        return members;
    }

    public PeerNetwork network() {
        return network;
    }

    /** Waits for a member with an open term and returns it. */
    public RaftMember leader() {
        return await("a leader").atMost(TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5))
                .until(() -> members.stream().filter(member -> member.openTerm().isPresent()).findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    public List<RaftMember> followers() {
        return followersOf(leader());
    }

    public List<RaftMember> followersOf(RaftMember leader) {
        return members.stream().filter(member -> member != leader).toList();
    }

    /** Restarts all stopped members. */
    public void restartStopped() throws Exception {
        for (RaftMember member : List.copyOf(stopped)) {
            restart(member);
        }
    }

    public void stop(RaftMember member) {
        stopped.add(member);
        member.close();
        network.disconnect(member.peerId());
    }

    /** Simulates the loss of a member's disk: starts a new member at the same address, which waits to be admitted. */
    public RaftMember wipe(RaftMember member, String nodeId) throws Exception {
        RaftSettings oldSettings = settingsOf(member);
        stop(member);
        // Unblocks the old id, so that only the members themselves distinguish the old member from the new one.
        network.reconnect(member.peerId());
        remove(member);
        Directories.deleteTree(oldSettings.dataDir());
        RaftMember started =
                RaftBootstrap.join(oldSettings, CLUSTER_ID, members.getFirst().identity().groupId(), nodeId,
                        environment());
        add(started, oldSettings);
        return started;
    }

    /** Removes a stopped member from this fixture permanently. */
    public void remove(RaftMember member) {
        stopped.remove(member);
        memberSettings.remove(members.indexOf(member));
        members.remove(member);
    }

    /** Restarts a stopped member from its data directory. */
    public RaftMember restart(RaftMember member) throws Exception {
        RaftMember started = restartDisconnected(member);
        network.reconnect(started.peerId());
        return started;
    }

    /** Restarts a stopped member, which receives no messages until the caller reconnects it. */
    RaftMember restartDisconnected(RaftMember member) throws Exception {
        int position = members.indexOf(member);
        RaftMember started =
                RaftBootstrap.restart(memberSettings.get(position), environment(memberSettings.get(position)));
        members.set(position, started);
        stopped.remove(member);
        return started;
    }

    @Override
    public void close() {
        network.heal();
        try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
            members.forEach(member -> executor.execute(member::close));
        }
    }

    private void add(RaftMember member, RaftSettings fresh) {
        members.add(member);
        memberSettings.add(fresh);
    }

    /** Returns an environment without TLS, which no member of a test cluster uses. */
    public static RaftEnvironment plaintextEnvironment() {
        return new RaftEnvironment(System::nanoTime, new PeerOnlyFilter(certificate -> false), properties -> {},
                TestKeys.fresh(), Optional.empty());
    }

    public RaftEnvironment environment() {
        return environment(TestKeys.fresh());
    }

    private RaftEnvironment environment(RaftSettings settings) {
        return environment(keysOf(settings));
    }

    private RaftEnvironment environment(DataKeys dataKeys) {
        return new RaftEnvironment(System::nanoTime, network, tuning, dataKeys, Optional.empty());
    }

    /** Returns a member's data keys, which survive restarts. A new member gets the keys of the first member. */
    public DataKeys keysOf(RaftSettings settings) {
        DataKeys existing = keys.get(settings.dataDir());
        if (existing != null) {
            return existing;
        }
        DataKeys fresh = TestKeys.of(keys.isEmpty() ? initialKeys : keysOf(memberSettings.getFirst()).ring());
        keys.put(settings.dataDir(), fresh);
        return fresh;
    }

    /** Disables encryption for this cluster. */
    public TestCluster withoutKeys() {
        initialKeys = KeyRing.empty(CLUSTER_ID);
        return this;
    }

    private RaftSettings freshSettings() {
        return settings.apply(settings(dir.resolve("m" + createdCount++), FreePorts.next()));
    }

    /**
     * Returns settings with election timeouts long enough for a fully loaded host, so that only elections intended by a
     * test occur.
     */
    public static RaftSettings settings(Path dataDir, int port) {
        return RaftSettings.of(dataDir, "127.0.0.1", port, "127.0.0.1:" + port)
                .withElectionTimeout(Duration.ofSeconds(1), Duration.ofSeconds(2));
    }

    /** Returns settings with timeouts that outlast a test, so that no pause of the host causes an election. */
    public static RaftSettings withLongTimeouts(RaftSettings settings) {
        return settings.withElectionTimeout(Duration.ofSeconds(40), Duration.ofSeconds(60));
    }

    /** Returns a batch of one transaction that puts a node with the given id. */
    public static Batch put(LeaderTerm term, String nodeId, String name) {
        return put(term.number(), nodeId, name);
    }

    public static Batch put(long term, String nodeId, String name) {
        return Batch.newBuilder()
                .setTerm(term)
                .setFeatureLevel(FeatureLevel.MINIMUM)
                .addTransactions(Transaction.newBuilder()
                        .addMutations(Mutation.newBuilder()
                                .setPutNode(PutNode.newBuilder()
                                        .setId(nodeId)
                                        .setName(name)
                                        .setAvailability(Node.Availability.ACTIVE))))
                .build();
    }

    /** Submits a write on the leader and waits for the outcome. */
    public CommitOutcome commit(String nodeId, String name) throws Exception {
        LeaderTerm term = leader().openTerm().orElseThrow();
        return awaitOutcome(term.submit(put(term, nodeId, name)));
    }

    /** Submits a write on the current leader, and retries until it is applied. */
    public CommitOutcome.Applied commitWithRetry(String nodeId, String name) {
        return (CommitOutcome.Applied) await("a commit").atMost(TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5))
                .ignoreException(NoSuchElementException.class)
                .until(() -> commit(nodeId, name), CommitOutcome.Applied.class::isInstance);
    }

    public static CommitOutcome awaitOutcome(CompletableFuture<CommitOutcome> future) throws Exception {
        return future.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Commits until the member's log starts after the given index. */
    public void writeUntilPurged(RaftMember member, long upTo) {
        Path groupDir = member.identity().groupDir(settingsOf(member));
        for (int i = 0; BoundedLogTest.firstIndex(groupDir) <= upTo; i++) {
            commitWithRetry("n" + i % 30, (i + "x").repeat(3_000));
        }
    }

    /** Waits until every running member has the leader's state, which may still be changing. */
    public void awaitConvergence() throws Exception {
        List<ClusterState> states = await("all members are at the leader's index").atMost(TIMEOUT)
                .pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(5))
                .until(() -> {
                    leader();
                    return members.stream().map(member -> member.feed().current()).toList();
                }, current -> current.stream().mapToLong(ClusterState::index).distinct().count() == 1);
        for (ClusterState state : states) {
            assertThat(contents(state)).isEqualTo(contents(states.getFirst()));
        }
    }

    public static List<Object> contents(ClusterState state) {
        return List.of(state.index(), state.clockMillis(), state.records().toList());
    }

    public static void awaitTrue(String description, BooleanSupplier condition) {
        await(description).atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .until(condition::getAsBoolean);
    }

    public static boolean restored(Optional<StateChange> change) {
        return change.map(StateChange::delta).filter(StateDelta::restored).isPresent();
    }
}

package dev.mure.it.fault;

import static org.awaitility.Awaitility.await;

import dev.mure.it.Specs;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ManagerNode;
import dev.mure.v1.Label;
import dev.mure.v1.ServiceSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes a follower lag so far behind that it needs the leader's snapshot, and kills a manager during the transfer. */
final class SnapshotInstallFault {

    /** These sizes make the snapshot span several messages. */
    private static final int SERVICES = 100;
    private static final int LABELS = 15;
    private static final int LABEL_BYTES = 4_000;
    /** Enough to fill a log segment, so that the next one holds only entries that the follower has missed. */
    private static final int SERVICES_PER_SEGMENT = 4;
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
    private static final Duration PURGE_TIMEOUT = ClusterHarness.CONVERGENCE_TIMEOUT;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    private final ClusterHarness cluster;

    SnapshotInstallFault(ClusterHarness cluster) {
        this.cluster = cluster;
    }

    /**
     * Kills a manager during the snapshot transfer, and restarts it.
     *
     * @param victim selects the manager to kill, given the follower that receives the snapshot
     */
    void inject(UnaryOperator<ManagerNode> victim) {
        inject(victim, manager -> {
            manager.process().kill();
            manager.process().start();
        });
    }

    /** Like {@link #inject(UnaryOperator)}, with another fault, which must leave the manager running. */
    void inject(UnaryOperator<ManagerNode> victim, Consumer<ManagerNode> fault) {
        ManagerNode follower = cluster.follower();
        follower.process().kill();
        IntStream.range(0, SERVICES_PER_SEGMENT).forEach(i -> cluster.control().create(largeService(i)));
        long missedIndex = segmentStarts(cluster.awaitLeader()).getMax();
        IntStream.range(SERVICES_PER_SEGMENT, SERVICES).forEach(i -> cluster.control().create(largeService(i)));
        awaitPurge(missedIndex, follower);
        ManagerNode chosen = victim.apply(follower);
        follower.process().start();
        await("the leader's snapshot arrives at " + follower.name()).atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(POLL_INTERVAL)
                .pollInterval(POLL_INTERVAL)
                .until(() -> isReceiving(follower));
        fault.accept(chosen);
        cluster.awaitReady();
        IntStream.range(0, SERVICES).forEach(i -> cluster.control().remove(name(i)));
    }

    /**
     * Waits until no running manager has the given entry, so that the follower cannot catch up from a log. The clients
     * of the round keep writing meanwhile, which makes further snapshots due.
     */
    private void awaitPurge(long index, ManagerNode follower) {
        await("log entry " + index + " is purged").atMost(PURGE_TIMEOUT)
                .until(() -> cluster.managers().stream()
                        .filter(manager -> !manager.name().equals(follower.name()))
                        .allMatch(manager -> segmentStarts(manager).getMin() > index));
    }

    /** Summarizes the indexes at which a manager's log segments begin. */
    private static LongSummaryStatistics segmentStarts(ManagerNode manager) {
        try (Stream<Path> groups = Files.list(manager.dataDir().resolve("raft"));
                Stream<Path> files = Files.list(groups.findAny().orElseThrow().resolve("current"))) {
            return files.map(file -> SEGMENT.matcher(file.getFileName().toString()))
                    .filter(Matcher::matches)
                    .mapToLong(segment -> Long.parseLong(segment.group(1)))
                    .summaryStatistics();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static ServiceSpec largeService(int number) {
        return Specs.service(name(number), "steered:1", 0).toBuilder()
                .addAllLabels(IntStream.range(0, LABELS)
                        .mapToObj(
                                i -> Label.newBuilder().setKey("ballast" + i).setValue("x".repeat(LABEL_BYTES)).build())
                        .toList())
                .build();
    }

    private static String name(int number) {
        return "ballast-" + number;
    }

    private static boolean isReceiving(ManagerNode manager) {
        Path raft = manager.dataDir().resolve("raft");
        try (Stream<Path> groups = Files.list(raft)) {
            return groups.map(group -> group.resolve("tmp")).filter(Files::isDirectory)
                    .anyMatch(SnapshotInstallFault::hasEntries);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean hasEntries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isPresent();
        } catch (IOException e) {
            return false;
        }
    }
}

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
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Makes a follower lag so far behind that it needs the leader's snapshot, and kills a manager during the transfer. */
final class SnapshotInstallFault {

    /** These sizes make the snapshot span several messages. */
    private static final int SERVICES = 100;
    private static final int LABELS = 15;
    private static final int LABEL_BYTES = 4_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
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
        ManagerNode follower = cluster.follower();
        follower.process().kill();
        IntStream.range(0, SERVICES).forEach(i -> cluster.control().create(largeService(i)));
        ManagerNode killed = victim.apply(follower);
        follower.process().start();
        await("the leader's snapshot arrives at " + follower.name()).atMost(TIMEOUT).pollDelay(POLL_INTERVAL)
                .pollInterval(POLL_INTERVAL)
                .until(() -> isReceiving(follower));
        killed.process().kill();
        killed.process().start();
        cluster.awaitReady();
        IntStream.range(0, SERVICES).forEach(i -> cluster.control().remove(name(i)));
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

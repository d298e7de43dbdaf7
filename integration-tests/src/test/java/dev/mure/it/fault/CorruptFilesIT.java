package dev.mure.it.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.mure.it.SharedCluster;
import dev.mure.it.Specs;
import dev.mure.it.cluster.DirectorySnapshot;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.ManagerNode;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Deletes or corrupts each file in the data directory of a single manager, one file at a time. The manager must either
 * report the problem and its remedy in one line, or start with the complete state. It must never start with partial
 * state.
 */
@Tag("long")
@Tag("raft")
class CorruptFilesIT {

    private static final int SERVICES = 130;
    private static final Duration TIMEOUT = Duration.ofSeconds(3);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Pattern SNAPSHOT_FILE = Pattern.compile(".*/sm/snapshot\\.\\d+_\\d+");
    private static final Pattern ADVICE = Pattern.compile("restore|empty|write id=");
    /** Files that are recreated or only informational, so the manager must start without them. */
    private static final Pattern NONESSENTIAL_FILES =
            Pattern.compile(".*\\.(lock|md5)|raft-applied|raft-voters|.*/raft-meta\\.conf");

    @RegisterExtension
    static final SharedCluster SHARED =
            SharedCluster.ofProcesses(ClusterShape.of(1, 0).withSnapshotEntries(100));

    @ParameterizedTest
    @EnumSource
    void managerReportsTheProblemOrStartsWithTheCompleteState(FileCorruption corruption) {
        ClusterHarness cluster = SHARED.get();
        ManagerNode manager = cluster.manager("m1");
        createServices(cluster);
        awaitSnapshot(manager);
        List<String> services =
                sorted(cluster.control().services().stream().map(view -> view.getSpec().getName()).toList());
        manager.process().kill();
        try (DirectorySnapshot intact = DirectorySnapshot.of(manager.dataDir())) {
            List<Path> files = intact.files();
            assertThat(files).as("files of a manager").anyMatch(file -> file.toString().contains("/sm/snapshot."))
                    .anyMatch(file -> file.toString().contains("/current/log_"));
            for (Path file : files) {
                corruption.applyTo(manager.dataDir().resolve(file));
                boolean started = tryStart(manager, services, corruption + " " + file);
                assertThat(started || !NONESSENTIAL_FILES.matcher(file.toString()).matches())
                        .as("it starts without %s", file).isTrue();
                manager.process().kill();
                intact.restore();
            }
        }
    }

    private static void createServices(ClusterHarness cluster) {
        if (cluster.control().services().isEmpty()) {
            for (int i = 0; i < SERVICES; i++) {
                cluster.control().create(Specs.service("service-" + i, "steered:1", 0));
            }
        }
    }

    /** Snapshots are written in the background, so on a busy host the first one may lag behind the writes. */
    private static void awaitSnapshot(ManagerNode manager) {
        await("a complete snapshot").atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollDelay(Duration.ZERO)
                .ignoreExceptionsInstanceOf(UncheckedIOException.class)
                .until(() -> hasSnapshot(manager));
    }

    private static boolean hasSnapshot(ManagerNode manager) throws IOException {
        try (Stream<Path> files = Files.walk(manager.dataDir())) {
            return files.anyMatch(file -> SNAPSHOT_FILE.matcher(file.toString()).matches());
        }
    }

    /**
     * Starts the manager and returns true if it stays up. Asserts that it then has the given services, and otherwise
     * that it reports the reason.
     */
    private static boolean tryStart(ManagerNode manager, List<String> services, String fault) {
        int logOffset = manager.process().log().length();
        manager.process().start();
        await(fault + ": the manager starts or exits").atMost(ClusterHarness.CONVERGENCE_TIMEOUT)
                .pollDelay(POLL_INTERVAL).pollInterval(POLL_INTERVAL)
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> !manager.process().isAlive() || !serviceNames(manager).isEmpty());
        if (manager.process().isAlive()) {
            await(fault).atMost(ClusterHarness.CONVERGENCE_TIMEOUT).pollDelay(Duration.ZERO).pollInterval(POLL_INTERVAL)
                    .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                    .untilAsserted(() -> assertThat(serviceNames(manager)).isEqualTo(services));
            return true;
        }
        assertThat(manager.process().awaitExit()).as("exit code with %s", fault).isNotZero();
        String output = manager.process().log().substring(logOffset);
        assertThat(output).as("output with %s", fault).doesNotContain("\tat ");
        assertThat(output.lines().filter(line -> line.startsWith("mure manager: ")))
                .as("output with %s: %s", fault, output)
                .singleElement().asString().contains(manager.dataDir().toString()).containsPattern(ADVICE);
        return false;
    }

    private static List<String> serviceNames(ManagerNode manager) {
        return sorted(manager.control().withoutRetries().withTimeout(TIMEOUT).services().stream()
                .map(view -> view.getSpec().getName()).toList());
    }

    private static List<String> sorted(List<String> names) {
        return names.stream().sorted().toList();
    }
}

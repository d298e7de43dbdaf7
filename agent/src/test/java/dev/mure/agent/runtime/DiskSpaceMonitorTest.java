package dev.mure.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.mure.agent.runtime.DiskSpaceMonitor.Sample;
import dev.mure.v1.DiskSpace;
import dev.mure.v1.HostCondition;
import dev.mure.v1.HostCondition.FillingDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DiskSpaceMonitorTest {

    private static final long MIB = 1 << 20;
    private static final Path DATA = Path.of("/var/lib/mure");
    private static final Path ENGINE = Path.of("/var/lib/docker");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    @TempDir
    Path state;

    private final Map<Path, Sample> disks = new ConcurrentHashMap<>();
    private DiskSpaceMonitor monitor;

    @BeforeEach
    void start() {
        for (Path directory : List.of(DATA, state, ENGINE)) {
            disks.put(directory, disk("root", 5_000, 10_000));
        }
        restart();
    }

    private void restart() {
        monitor = new DiskSpaceMonitor(DATA, state, this::sample);
    }

    private Sample sample(Path directory) throws IOException {
        Sample sample = disks.get(directory);
        if (sample == null) {
            throw new IOException("Input/output error");
        }
        return sample;
    }

    private static Sample disk(String name, long freeMib, long sizeMib) {
        return new Sample(name, freeMib * MIB, sizeMib * MIB);
    }

    private List<FillingDisk> check() throws InterruptedException {
        monitor.check(List.of(ENGINE), TIMEOUT);
        return monitor.conditions().stream().map(HostCondition::getFillingDisk).toList();
    }

    /** Returns the condition of the engine's own disk after each amount of free space. */
    private String levels(long sizeMib, String freeMib) throws InterruptedException {
        StringBuilder levels = new StringBuilder();
        for (String free : freeMib.split(" ", -1)) {
            disks.put(ENGINE, disk("engine", Long.parseLong(free), sizeMib));
            List<FillingDisk> found = check();
            levels.append(found.isEmpty() ? " ok" : found.getFirst().getNearlyFull() ? " full" : " filling");
        }
        return levels.toString().strip();
    }

    @ParameterizedTest
    @CsvSource({"10000, 1001 999 501 499 0", "1000000, 5121 5119 1025 1023 0"})
    void aDiskMustBeUnderBothTheShareAndTheAmount(long size, String free) throws Exception {
        assertThat(levels(size, free)).isEqualTo("ok filling filling full full");
    }

    @ParameterizedTest
    @CsvSource({"10000, 499 599 601 501 1199 1201 1001", "1000000, 1023 1228 1230 1025 6143 6145 5121"})
    void aConditionEndsOnlyWellAboveItsLimit(long size, String free) throws Exception {
        assertThat(levels(size, free)).isEqualTo("full full filling filling filling ok ok");
    }

    @Test
    void theDirectoriesOfOneDiskShareAConditionThatHasNoAmounts() throws Exception {
        disks.replaceAll((_, _) -> disk("root", 900, 10_000));
        List<FillingDisk> first = check();
        disks.replaceAll((_, _) -> disk("root", 600, 10_000));

        assertThat(check()).isEqualTo(first).containsExactly(FillingDisk.newBuilder().setEngine(true)
                .addAllDirectories(List.of(DATA.toString(), state.toString(), ENGINE.toString())).build());
        assertThat(monitor.space()).extracting(DiskSpace::getFreeBytes, DiskSpace::getSizeBytes)
                .containsExactly(tuple(600 * MIB, 10_000 * MIB));
    }

    @Test
    void theManagersDiskIsReportedOnItsOwn() throws Exception {
        disks.put(DATA, disk("manager", 900, 10_000));

        assertThat(check()).containsExactly(FillingDisk.newBuilder().addDirectories(DATA.toString()).build());
        assertThat(monitor.space()).hasSize(2);
    }

    @Test
    void aRestartChangesNoConditionEvenWhileTheEngineIsDown() throws Exception {
        assertThat(levels(10_000, "499 550")).isEqualTo("full full");
        List<HostCondition> before = monitor.conditions();

        restart();
        assertThat(monitor.conditions()).isEqualTo(before);
        monitor.check(List.of(), TIMEOUT);
        assertThat(monitor.conditions()).isEqualTo(before);
        assertThat(levels(10_000, "550 2000")).isEqualTo("full ok");

        restart();
        assertThat(levels(10_000, "1100")).isEqualTo("ok");
    }

    @Test
    void anEngineThatHasMovedLeavesItsConditionBehind() throws Exception {
        assertThat(levels(10_000, "900")).isEqualTo("filling");

        monitor.check(List.of(state), TIMEOUT);

        assertThat(monitor.conditions()).isEmpty();
    }

    @Test
    void readsTheFileOfEarlierAgentsAndIgnoresADamagedOne() throws Exception {
        Path file = state.resolve("filling-disks");
        Files.write(file, HexFormat.of().parseHex("d2050a32080a022f6410011801"));
        restart();
        assertThat(monitor.conditions()).map(HostCondition::getFillingDisk).containsExactly(
                FillingDisk.newBuilder().addDirectories("/d").setEngine(true).setNearlyFull(true).build());

        Files.write(file, HexFormat.of().parseHex("d2050a32"));
        restart();
        assertThat(monitor.conditions()).isEmpty();
    }

    @Test
    void aDiskThatCannotBeMeasuredKeepsItsCondition() throws Exception {
        assertThat(levels(10_000, "900")).isEqualTo("filling");

        disks.remove(ENGINE);

        assertThat(check()).hasSize(1);
    }

    @Test
    void aHungMountTakesOneThreadAndHidesNoOtherDisk() {
        CompletableFuture<Sample> hung = new CompletableFuture<>();
        AtomicInteger attempts = new AtomicInteger();
        monitor = new DiskSpaceMonitor(DATA, state, directory -> {
            if (!directory.equals(DATA)) {
                return sample(directory);
            }
            attempts.incrementAndGet();
            return hung.join();
        });
        try {
            for (long free : List.of(900, 400)) {
                disks.put(ENGINE, disk("engine", free, 10_000));
                await().atMost(TIMEOUT).untilAsserted(() -> {
                    monitor.check(List.of(ENGINE), Duration.ofMillis(10));
                    assertThat(monitor.conditions()).map(condition -> condition.getFillingDisk().getNearlyFull())
                            .containsExactly(free == 400);
                    assertThat(attempts).hasValue(1);
                });
            }
        } finally {
            hung.complete(disk("manager", 5_000, 10_000));
        }
    }

    @Test
    void tellsRealFileSystemsApart() throws Exception {
        Sample real = DiskSpaceMonitor.sample(state);

        assertThat(real.sizeBytes()).isPositive().isGreaterThanOrEqualTo(real.freeBytes());
        assertThat(DiskSpaceMonitor.sample(Files.createDirectory(state.resolve("sub"))).disk()).isEqualTo(real.disk());
        assertThat(DiskSpaceMonitor.sample(Path.of("/proc")).disk()).isNotEqualTo(real.disk());
    }
}

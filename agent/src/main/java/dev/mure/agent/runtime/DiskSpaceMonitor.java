package dev.mure.agent.runtime;

import dev.mure.node.Deadline;
import dev.mure.v1.DiskSpace;
import dev.mure.v1.HostCondition;
import dev.mure.v1.HostCondition.FillingDisk;
import dev.mure.v1.NodeDescription;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures the free space of a node's disks, and finds those that are filling up. One thread calls {@link #check}. */
final class DiskSpaceMonitor {

    private static final Logger log = LoggerFactory.getLogger(DiskSpaceMonitor.class);

    private static final long GIB = 1L << 30;

    /** @param disk is the same for all directories on one disk */
    record Sample(String disk, long freeBytes, long sizeBytes) {}

    interface Sampler {
        Sample sample(Path directory) throws IOException;
    }

    private final Path file;
    private final List<String> ownDirectories;
    private final Sampler sampler;
    private final Map<String, Thread> measurements = new HashMap<>();
    private final Map<String, Sample> samples = new ConcurrentHashMap<>();
    private List<HostCondition> saved = List.of();
    private volatile List<HostCondition> conditions;
    private volatile List<DiskSpace> space = List.of();

    /** Starts with the previous agent's conditions, so that a restart neither ends one nor reports it again. */
    DiskSpaceMonitor(Path dataDirectory, Path stateDirectory, Sampler sampler) {
        this.file = stateDirectory.resolve("filling-disks");
        this.ownDirectories = List.of(dataDirectory.toAbsolutePath().normalize().toString(), stateDirectory.toString());
        this.sampler = sampler;
        try {
            saved = NodeDescription.parseFrom(Files.readAllBytes(file)).getConditionsList();
        } catch (IOException e) {
            log.debug("No disk is known to be filling up: {}", e.toString());
        }
        conditions = saved;
    }

    /** Measures as {@code df} does: blocks reserved for root count as neither used nor free. */
    static Sample sample(Path directory) throws IOException {
        FileStore store = Files.getFileStore(directory);
        // The subvolumes of btrfs differ in their device number, and all tmpfs have the same name.
        String disk = store.name().startsWith("/dev/") ? store.name() : "" + Files.getAttribute(directory, "unix:dev");
        long free = store.getUsableSpace();
        return new Sample(disk, free, store.getTotalSpace() - store.getUnallocatedSpace() + free);
    }

    List<HostCondition> conditions() {
        return conditions;
    }

    List<DiskSpace> space() {
        return space;
    }

    /** @param engineDirectories empty while they are unknown, which does not end their conditions */
    void check(List<Path> engineDirectories, Duration timeout) throws InterruptedException {
        Set<String> directories = new LinkedHashSet<>(ownDirectories);
        engineDirectories.forEach(directory -> directories.add(directory.toString()));
        if (engineDirectories.isEmpty()) {
            conditions.forEach(condition -> directories.addAll(condition.getFillingDisk().getDirectoriesList()));
        }
        measure(directories, Deadline.after(timeout));
        Map<String, DiskSpace.Builder> disks = new LinkedHashMap<>();
        for (String directory : directories) {
            Sample sample = samples.get(directory);
            if (sample != null) {
                disks.computeIfAbsent(sample.disk(),
                        _ -> DiskSpace.newBuilder().setFreeBytes(sample.freeBytes()).setSizeBytes(sample.sizeBytes()))
                        .addDirectories(directory);
            }
        }
        space = disks.values().stream().map(DiskSpace.Builder::build).toList();
        conditions = space.stream().flatMap(disk -> judge(disk).stream()).toList();
        save();
    }

    /** A directory that hangs keeps its last sample, and occupies one platform thread. */
    private void measure(Set<String> directories, Deadline deadline) throws InterruptedException {
        measurements.values().removeIf(thread -> !thread.isAlive());
        for (String directory : directories) {
            measurements.computeIfAbsent(directory, _ -> Thread.ofPlatform().name("disk-sample").daemon().start(() -> {
                try {
                    samples.put(directory, sampler.sample(Path.of(directory)));
                } catch (IOException e) {
                    log.debug("Cannot measure the disk of {}", directory, e);
                }
            }));
        }
        for (Thread thread : measurements.values()) {
            boolean _ = thread.join(deadline.remaining());
        }
    }

    private Optional<HostCondition> judge(DiskSpace disk) {
        List<String> directories = disk.getDirectoriesList();
        List<FillingDisk> before = conditions.stream().map(HostCondition::getFillingDisk)
                .filter(filling -> !Collections.disjoint(filling.getDirectoriesList(), directories)).toList();
        if (!isUnder(disk, 10, 5 * GIB, !before.isEmpty())) {
            return Optional.empty();
        }
        return Optional.of(HostCondition.newBuilder().setFillingDisk(FillingDisk.newBuilder()
                .addAllDirectories(directories).setEngine(!ownDirectories.containsAll(directories))
                .setNearlyFull(isUnder(disk, 5, GIB, before.stream().anyMatch(FillingDisk::getNearlyFull)))).build());
    }

    private static boolean isUnder(DiskSpace disk, int percent, long bytes, boolean wasUnder) {
        long limit = Math.min(disk.getSizeBytes() / 100 * percent, bytes);
        // A condition ends only a fifth above its limit, so that it does not flap.
        return disk.getFreeBytes() < (wasUnder ? limit + limit / 5 : limit);
    }

    /** Writes in place, which usually works on a full disk too. Losing the file loses only the hysteresis. */
    private void save() {
        try {
            if (!conditions.equals(saved)) {
                Files.write(file, NodeDescription.newBuilder().addAllConditions(conditions).build().toByteArray());
                saved = conditions;
            }
        } catch (IOException e) {
            log.debug("Cannot write {}", file, e);
        }
    }
}

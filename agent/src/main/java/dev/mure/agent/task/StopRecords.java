package dev.mure.agent.task;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.DiskMonitor;
import dev.mure.agent.runtime.TimedCall;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link StopProgress} of each task for the next agent. A record is the name of an empty file, so it changes
 * atomically and needs no free block. Nothing is synced, because containers do not outlive the kernel. If the disk
 * fails, the records remain in memory. Thread-safe for different tasks.
 */
public final class StopRecords {

    private static final Logger log = LoggerFactory.getLogger(StopRecords.class);

    private static final Pattern NAME = Pattern.compile("(?<task>[\\w-]+)\\.(?<pid>[0-9]{1,10})"
            + "\\.(?:(?<phase>SENDING|DROPPED|SENT|KILLED)|(?<hookPhase>BEGUN|ENDED|FAILED)-(?<hook>[0-9]{1,9}))"
            + "\\.(?<uptime>[0-9]{1,12})\\.(?<grace>[0-9]{1,12})");
    /** Bounds the delay of a stop on a disk that is not yet known to hang. */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(2);

    private final Optional<Path> directory;
    private final DiskMonitor disks;
    private final Map<String, StopProgress> records = new ConcurrentHashMap<>();
    private final Map<String, Path> files = new ConcurrentHashMap<>();

    private StopRecords(Optional<Path> directory, DiskMonitor disks) {
        this.directory = directory;
        this.disks = disks;
    }

    static StopRecords inMemory() {
        return new StopRecords(Optional.empty(), new DiskMonitor());
    }

    /** Reads the records of earlier agents. */
    public static StopRecords open(Path stateDirectory, DiskMonitor disks) {
        Path directory = stateDirectory.resolve("stops");
        StopRecords stops = new StopRecords(Optional.of(directory), disks);
        try (var entries = Files.newDirectoryStream(Files.createDirectories(directory))) {
            for (Path file : entries) {
                stops.load(file);
            }
        } catch (IOException e) {
            log.warn("Cannot read the records of stopping tasks: {}", e.toString());
        }
        return stops;
    }

    private void load(Path file) throws IOException {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
            // Only a remote engine's container survives a reboot. Its age is then too low, so it is never killed early.
            Duration age = Duration.ofMillis(Math.max(0, uptimeMillis() - Long.parseLong(name.group("uptime"))));
            long pid = Long.parseLong(name.group("pid"));
            long sinceNanos = System.nanoTime() - age.toNanos();
            Duration grace = Duration.ofMillis(Long.parseLong(name.group("grace")));
            records.put(name.group("task"), name.group("hook") == null
                    ? new StopRecord(pid, StopRecord.Phase.valueOf(name.group("phase")), sinceNanos, grace)
                    : new HookRecord(pid, Integer.parseInt(name.group("hook")),
                            HookRecord.Phase.valueOf(name.group("hookPhase")), sinceNanos, grace));
            files.put(name.group("task"), file);
        }
    }

    /** Returns empty unless the task's stop has begun. Does not block. */
    Optional<StopProgress> progress(String taskId) {
        return Optional.ofNullable(records.get(taskId));
    }

    /** Returns empty unless the task's stop has come to its signal. Does not block. */
    Optional<StopRecord> get(String taskId) {
        return progress(taskId).filter(StopRecord.class::isInstance).map(StopRecord.class::cast);
    }

    void put(String taskId, StopProgress record) throws InterruptedException {
        records.put(taskId, record);
        persist(taskId);
    }

    void remove(String taskId) throws InterruptedException {
        if (records.remove(taskId) != null) {
            persist(taskId);
        }
    }

    void retainOnly(Set<String> taskIds) throws InterruptedException {
        for (String taskId : records.keySet()) {
            if (!taskIds.contains(taskId)) {
                remove(taskId);
            }
        }
    }

    private void persist(String taskId) throws InterruptedException {
        if (directory.isEmpty() || disks.hang().isPresent()) {
            return;
        }
        try {
            boolean _ = TimedCall.run("record the stop of " + taskId, WRITE_TIMEOUT, () -> {
                write(directory.get(), taskId);
                return true;
            });
        } catch (ContainerRuntimeException e) {
            log.warn("Task {}: cannot record its stop, which a restarted agent may repeat: {}", taskId, e.reason());
        }
    }

    /** Synchronized, so that a write that has timed out cannot overtake a later one. */
    private synchronized void write(Path parent, String taskId) throws ContainerRuntimeException {
        StopProgress record = records.get(taskId);
        Path previous = files.get(taskId);
        try {
            if (record != null) {
                Path file = parent.resolve(nameOf(taskId, record));
                files.put(taskId, previous == null
                        ? Files.createFile(file)
                        : Files.move(previous, file, StandardCopyOption.ATOMIC_MOVE));
            } else if (previous != null) {
                files.remove(taskId);
                Files.deleteIfExists(previous);
            }
        } catch (IOException e) {
            throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE, e.toString(), e);
        }
    }

    private static String nameOf(String taskId, StopProgress record) throws IOException {
        String name = taskId + '.' + record.pid() + '.' + switch (record) {
            case HookRecord hooks -> hooks.phase() + "-" + hooks.number() + times(hooks.age(), hooks.usedBefore());
            case StopRecord stop -> stop.phase() + times(stop.age(), stop.expiredGrace());
        };
        if (!NAME.matcher(name).matches()) {
            throw new IOException("invalid task id"); // It may come from a container's label.
        }
        return name;
    }

    private static String times(Duration age, Duration grace) throws IOException {
        return "." + Math.max(0, uptimeMillis() - age.toMillis()) + '.' + grace.toMillis();
    }

    /** Unlike the wall clock, the uptime is never set. */
    private static long uptimeMillis() throws IOException {
        String text = Files.readString(Path.of("/proc/uptime"));
        return new BigDecimal(text.substring(0, text.indexOf(' '))).movePointRight(3).longValue();
    }
}

package dev.mure.agent.logs;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.TaskAccess;
import dev.mure.agent.runtime.TaskAccess.LogSink;
import dev.mure.agent.runtime.TimedCall;
import dev.mure.features.ProtoTime;
import dev.mure.features.SavedLogLimits;
import dev.mure.node.Directories;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.Assignment;
import dev.mure.v1.ListSavedLogs;
import dev.mure.v1.LogGap;
import dev.mure.v1.LogLimits;
import dev.mure.v1.LogLines;
import dev.mure.v1.LogPart;
import dev.mure.v1.LogRange;
import dev.mure.v1.SavedLog;
import dev.mure.v1.SavedLogsListed;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves the logs of tasks that have ended, so that their containers and all that they use can be removed as usual.
 * Thread-safe. Only {@link #save}, {@link #read} and {@link #deleteAll} wait for the disk.
 */
public final class SavedLogs implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(SavedLogs.class);

    private static final Duration SAVE_TIMEOUT = Duration.ofMinutes(2);
    /** Bounds how long other programs may fill the disk before logs give way. */
    private static final Duration PRUNE_INTERVAL = Duration.ofSeconds(30);
    static final Pattern ID = Pattern.compile("[A-Za-z0-9_-]+");
    /** An empty file, whose modification time is that of the newest output that the service has lost here. */
    private static final String GAP_SUFFIX = "-gap";
    private static final String TEMPORARY_FILE = "incomplete";
    private static final Pattern FORMAT_1_NAME = Pattern.compile("(" + ID + ")\\.(?!gz$)(" + ID + ")");

    /** Determines what becomes of a copy that ends before the log does. */
    public enum Attempt {
        /** Discards it, because the container still has the whole log. */
        EARLY,
        /** Retains it. If the removal fails too, a later attempt may replace it with a whole copy. */
        BEFORE_REMOVAL
    }

    private final Path directory;
    private final TaskAccess access;
    private final HookLogs hookLogs;
    private final InstantSource clock;
    private final Duration pruneInterval;
    private final Map<String, SavedLogFile> filesByTask = new ConcurrentHashMap<>();
    private final Map<String, Instant> gapsByService = new ConcurrentHashMap<>();
    private final Set<String> partialTaskIds = ConcurrentHashMap.newKeySet();
    private final Set<String> obsoleteServiceIds = ConcurrentHashMap.newKeySet();
    /** Held for every change of the directory. One log is saved at a time, which also bounds the engine's load. */
    private final ReentrantLock diskLock = new ReentrantLock(true);
    private final Semaphore pruneRequests = new Semaphore(0);
    private final Thread pruner =
            Thread.ofVirtual().name("saved-logs").unstarted(new RestartingLoop(this::prunePeriodically, log::error));
    /** Empty until a manager has sent them: the defaults might delete what the operator wants to keep. */
    private volatile Optional<SavedLogLimits> limits = Optional.empty();
    private volatile Set<String> serviceIds = Set.of();
    private volatile boolean deleted;

    /** Loads the logs that an earlier agent has saved. The directory is created when it is needed. */
    public static SavedLogs open(Path stateDirectory, TaskAccess access, InstantSource clock) {
        return open(stateDirectory, access, clock, PRUNE_INTERVAL);
    }

    static SavedLogs open(Path stateDirectory, TaskAccess access, InstantSource clock, Duration pruneInterval) {
        SavedLogs logs = new SavedLogs(stateDirectory.resolve("task-logs"), access, clock, pruneInterval);
        try {
            logs.moveIn(stateDirectory.resolve("failed-task-logs"));
            logs.load();
        } catch (IOException e) {
            log.warn("Cannot list the saved logs in {}: {}", logs.directory, e.toString());
        }
        logs.pruner.start();
        return logs;
    }

    private SavedLogs(Path directory, TaskAccess access, InstantSource clock, Duration pruneInterval) {
        this.directory = directory;
        this.access = access;
        hookLogs = new HookLogs(directory.resolveSibling("hook-logs"), access);
        this.clock = clock;
        this.pruneInterval = pruneInterval;
    }

    /** Takes over the files of a release that saved only the logs of failed tasks. */
    private void moveIn(Path older) throws IOException {
        for (Path file : Directories.list(older)) {
            createDirectory();
            Files.move(file, directory.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
        }
        Files.deleteIfExists(older);
    }

    private void load() throws IOException {
        for (Path file : Directories.list(directory)) {
            String name = file.getFileName().toString();
            Matcher format1 = FORMAT_1_NAME.matcher(name);
            if (format1.matches()) {
                convert(file, format1.group(1), format1.group(2));
            } else if (name.endsWith(GAP_SUFFIX)) {
                gapsByService.put(name.substring(0, name.length() - GAP_SUFFIX.length()),
                        Files.getLastModifiedTime(file).toInstant());
            } else {
                SavedLogFile.open(file).ifPresentOrElse(saved -> filesByTask.put(saved.header().getTaskId(), saved),
                        () -> delete(file));
            }
        }
        updateServiceIds();
    }

    /** Rewrites a file of format 1, which has the end of a failed task's log as a single message. */
    private void convert(Path file, String serviceId, String taskId) {
        SavedLog header = SavedLog.newBuilder().setServiceId(serviceId).setTaskId(taskId).setFailed(true).build();
        try (SavedLogFile.Writer writer = new SavedLogFile.Writer(directory.resolve(TEMPORARY_FILE), header)) {
            writer.accept(LogLines.parseFrom(Files.readAllBytes(file)));
            filesByTask.put(taskId, writer.publish(Files.getLastModifiedTime(file).toInstant()));
            partialTaskIds.add(taskId);
            delete(file);
        } catch (InvalidProtocolBufferException _) {
            delete(file);
        } catch (IOException e) {
            log.warn("Task {}: cannot convert its saved log; will retry at the next start: {}", taskId, e.toString());
        }
    }

    private void createDirectory() throws IOException {
        createPrivateDirectory(directory);
    }

    static void createPrivateDirectory(Path directory) throws IOException {
        Files.createDirectories(directory,
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    }

    /** Returns the output of hooks, which is a part of the logs that are saved. */
    public HookLogs hookLogs() {
        return hookLogs;
    }

    public void setLimits(LogLimits latest) {
        limits = Optional.of(SavedLogLimits.of(latest));
        pruneRequests.release();
    }

    /** Returns the services of which anything is saved. */
    public Set<String> serviceIds() {
        return serviceIds;
    }

    /** Has the logs of these services deleted. */
    public void deleteServices(Collection<String> ids) {
        obsoleteServiceIds.addAll(ids);
        pruneRequests.release();
    }

    /**
     * Saves an exited container's log, unless it is saved already or not wanted.
     *
     * @return false if that has failed, which is recorded as a gap if the container is about to be removed
     */
    public boolean save(Assignment task, ContainerRef container, boolean taskFailed, Attempt attempt)
            throws InterruptedException {
        if (hasWhole(task.getTaskId())) {
            return true;
        }
        try {
            Optional<SavedLog> header = headerOf(task, container)
                    .filter(found -> ID.matcher(found.getServiceId()).matches()
                            && ID.matcher(found.getTaskId()).matches());
            return header.isEmpty() || save(header.get().toBuilder().setFailed(taskFailed).build(), container, attempt);
        } catch (ContainerRuntimeException e) {
            log.info("Task {}: cannot find its service: {}", task.getTaskId(), e.getMessage());
            return false;
        }
    }

    /** Empty if the log is to be discarded. */
    private Optional<SavedLog> headerOf(Assignment task, ContainerRef container)
            throws ContainerRuntimeException, InterruptedException {
        if (task.getServiceId().isEmpty()) {
            return access.identifyLog(container); // The task has left the history while this node was away.
        }
        if (task.getDiscardLog()) {
            return Optional.empty();
        }
        // A task with a name of its own belongs to a global service, whose slots users do not see.
        SavedLog.Builder header = SavedLog.newBuilder().setTaskId(task.getTaskId()).setServiceId(task.getServiceId())
                .setRevision(task.getRevision()).setSlot(task.getTaskName().isEmpty() ? task.getSlot() : 0);
        if (task.hasScheduledRun()) {
            header.setScheduledRun(task.getScheduledRun());
        }
        return Optional.of(header.build());
    }

    private boolean save(SavedLog header, ContainerRef container, Attempt attempt) throws InterruptedException {
        diskLock.lockInterruptibly();
        try {
            if (deleted) {
                return true;
            }
            boolean off = limits.filter(SavedLogLimits::isOff).isPresent();
            boolean written = !off && tryWrite(header, container, attempt);
            if (off || (!written && attempt == Attempt.BEFORE_REMOVAL)) {
                recordGap(header.getServiceId(), clock.instant());
            }
            prune();
            return off || written;
        } finally {
            diskLock.unlock();
        }
    }

    private boolean tryWrite(SavedLog header, ContainerRef container, Attempt attempt) throws InterruptedException {
        Path temporary = directory.resolve(TEMPORARY_FILE);
        try {
            createDirectory();
            try (SavedLogFile.Writer writer = new SavedLogFile.Writer(temporary, header)) {
                boolean complete = copy(container, writer);
                if (!complete && (attempt == Attempt.EARLY || writer.isEmpty() || has(header.getTaskId()))) {
                    return false;
                }
                filesByTask.put(header.getTaskId(), writer.publish(clock.instant()));
                if (complete) {
                    partialTaskIds.remove(header.getTaskId());
                } else {
                    partialTaskIds.add(header.getTaskId());
                }
                writer.rotatedAt()
                        .ifPresent(start -> recordGap(header.getServiceId(), ProtoTime.toInstant(start)));
                return complete;
            }
        } catch (IOException e) {
            log.warn("Task {}: cannot save its log: {}", header.getTaskId(), e.toString());
            return false;
        } finally {
            delete(temporary);
        }
    }

    /** Returns false if the log could not be read to its end. The readable part of a damaged one is worth saving. */
    private boolean copy(ContainerRef container, LogSink sink) throws InterruptedException {
        try {
            return TimedCall.run("log of " + container.taskId(), SAVE_TIMEOUT, () -> {
                try {
                    hookLogs.readLog(container, LogPart.newBuilder().setSearch(true).build(), sink);
                    return true;
                } catch (IOException e) {
                    throw new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                            String.valueOf(e.getMessage()), e);
                }
            });
        } catch (ContainerRuntimeException | RuntimeException e) {
            log.info("Task {}: cannot read all of its log: {}", container.taskId(), e.getMessage());
            return false;
        }
    }

    private void recordGap(String serviceId, Instant before) {
        Instant latest = gapsByService.merge(serviceId, before, (one, other) -> one.isAfter(other) ? one : other);
        try {
            createDirectory();
            Files.setLastModifiedTime(Files.write(directory.resolve(serviceId + GAP_SUFFIX), new byte[0]),
                    FileTime.from(latest));
        } catch (IOException e) {
            log.debug("Cannot record a gap in the logs of service {}", serviceId, e);
        }
    }

    private void prunePeriodically() {
        try {
            while (true) {
                boolean _ = pruneRequests.tryAcquire(pruneInterval.toMillis(), TimeUnit.MILLISECONDS);
                diskLock.lockInterruptibly();
                try {
                    prune();
                } finally {
                    diskLock.unlock();
                }
            }
        } catch (InterruptedException e) {
            log.debug("Stopped pruning saved logs");
        }
    }

    private void prune() {
        for (String serviceId : List.copyOf(obsoleteServiceIds)) {
            obsoleteServiceIds.remove(serviceId);
            deleteService(serviceId);
        }
        if (limits.isPresent() && !filesByTask.isEmpty()) {
            File disk = directory.toFile();
            for (SavedLogFile file : LogEviction.select(filesByTask.values(), limits.get(), disk.getTotalSpace(),
                    disk.getUsableSpace(), clock.instant())) {
                delete(file);
                recordGap(file.header().getServiceId(), file.savedAt());
            }
        }
        updateServiceIds();
    }

    private void deleteService(String serviceId) {
        filesByTask.values().stream().filter(file -> file.header().getServiceId().equals(serviceId))
                .forEach(this::delete);
        if (gapsByService.remove(serviceId) != null) {
            delete(directory.resolve(serviceId + GAP_SUFFIX));
        }
    }

    private void updateServiceIds() {
        Set<String> ids = new HashSet<>(gapsByService.keySet());
        filesByTask.values().forEach(file -> ids.add(file.header().getServiceId()));
        serviceIds = Set.copyOf(ids);
    }

    private void delete(SavedLogFile file) {
        filesByTask.remove(file.header().getTaskId());
        partialTaskIds.remove(file.header().getTaskId());
        delete(file.path());
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            log.warn("Cannot delete a saved log: {}", e.toString());
        }
    }

    public boolean has(String taskId) {
        return filesByTask.containsKey(taskId);
    }

    /** True if the task's log is saved, and not just a part of it. */
    public boolean hasWhole(String taskId) {
        return has(taskId) && !partialTaskIds.contains(taskId);
    }

    /** Lists the logs that may have lines in a range, and the gaps in it. */
    public SavedLogsListed list(ListSavedLogs query) {
        Set<String> services = Set.copyOf(query.getServiceIdsList());
        LogRange range = query.getRange();
        Instant since = ProtoTime.toInstant(range.getSince());
        SavedLogsListed.Builder listed = SavedLogsListed.newBuilder();
        for (SavedLogFile file : filesByTask.values()) {
            SavedLog header = file.header();
            if (file.mayHaveLinesIn(range) && services.contains(header.getServiceId())
                    && (query.getRevision() == 0 || query.getRevision() == header.getRevision())) {
                listed.addLogs(header);
            }
        }
        gapsByService.forEach((serviceId, before) -> {
            if (services.contains(serviceId) && before.isAfter(since)) {
                listed.addGaps(LogGap.newBuilder().setServiceId(serviceId).setBefore(ProtoTime.toTimestamp(before)));
            }
        });
        return listed.build();
    }

    /** Reads a saved log like that of an exited container, with the same positions. */
    public void read(String taskId, LogPart part, LogSink sink)
            throws ContainerRuntimeException, IOException, InterruptedException {
        SavedLogFile file = filesByTask.get(taskId);
        if (file == null) {
            throw new IOException("its log is no longer saved");
        }
        if (!file.mayHaveLinesIn(part.getRange())) {
            sink.accept(LogLines.newBuilder().setCaughtUp(part.getAfter()).build());
            return;
        }
        LogSearch.ofWholeLog(file::read, part, sink);
    }

    /** Deletes all logs and saves no more, because the node is leaving the cluster. */
    public void deleteAll() throws InterruptedException {
        diskLock.lockInterruptibly();
        try {
            deleted = true;
            serviceIds.forEach(this::deleteService);
            updateServiceIds();
            delete(directory);
            hookLogs.retainOnly(Set.of());
        } finally {
            diskLock.unlock();
        }
    }

    /** Stops deleting expired logs. */
    @Override
    public void close() {
        pruner.interrupt();
    }
}

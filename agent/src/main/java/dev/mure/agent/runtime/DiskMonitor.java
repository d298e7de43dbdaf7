package dev.mure.agent.runtime;

import dev.mure.agent.error.CodedError;
import dev.mure.node.Deadline;
import dev.mure.node.RestartingLoop;
import dev.mure.v1.DiskSpace;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.HostCondition;
import dev.mure.v1.HostCondition.DiskFault;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the directories of the agent and the engine that are read-only, failing or hung, by syncing a small file in each,
 * and the disks that are filling up. Thread-safe.
 */
public final class DiskMonitor implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DiskMonitor.class);

    private static final Duration INTERVAL = Duration.ofSeconds(15);
    /** A write hangs after this many intervals in which its device has completed no other write either. */
    private static final int INTERVALS_UNTIL_HUNG = 2;
    /** Without a device's counters, as on ZFS, only a much longer wait tells a hung disk from a busy one. */
    private static final int INTERVALS_WITHOUT_COUNTERS = 20;
    /** A broken disk fails at once, so a task's failure need not wait for a slow one. */
    private static final Duration RECHECK_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration SAMPLE_TIMEOUT = Duration.ofSeconds(5);
    private static final String FILE_NAME = ".mure-disk-check";
    /** Errors that say nothing against the disk. A full one is reported with the tasks that it stops. */
    private static final Pattern OTHER_ERRORS = Pattern.compile("No space left|quota exceeded|Too many open files");

    private final Duration interval;
    private final Map<Path, Disk> disks = new ConcurrentSkipListMap<>();
    private volatile Optional<Thread> thread = Optional.empty();
    private volatile Optional<DiskSpaceMonitor> spaceMonitor = Optional.empty();
    private volatile Optional<Thread> spaceThread = Optional.empty();

    /** Creates a monitor that finds no faults until it is started. */
    public DiskMonitor() {
        this(INTERVAL);
    }

    DiskMonitor(Duration interval) {
        this.interval = interval;
    }

    /**
     * @param engineDirectories a directory that is no longer listed is still checked, because its disk may be the reason
     * @param onHung called once per interval while a disk hangs; must not block
     */
    public void start(Path stateDirectory, Supplier<List<Path>> engineDirectories, Consumer<CodedError> onHung) {
        disks.put(stateDirectory, new Disk(stateDirectory));
        thread = Optional.of(Thread.ofVirtual().name("disk-monitor")
                .start(new RestartingLoop(() -> run(engineDirectories, onHung), log::error)));
    }

    private void run(Supplier<List<Path>> engineDirectories, Consumer<CodedError> onHung) {
        try {
            while (true) {
                engineDirectories.get().forEach(directory -> disks.computeIfAbsent(directory, Disk::new));
                disks.values().forEach(Disk::onInterval);
                hang().ifPresent(onHung);
                Thread.sleep(interval);
            }
        } catch (InterruptedException e) {
            log.debug("Stopped checking the disks");
        }
    }

    /** Also measures the free space, unless the environment turns that off. */
    public void watchSpace(Path dataDirectory, Path stateDirectory, Supplier<List<Path>> engineDirectories) {
        if ("off".equals(System.getenv("MURE_DISK_SPACE_CHECK"))) {
            return;
        }
        DiskSpaceMonitor monitor = new DiskSpaceMonitor(dataDirectory, stateDirectory, DiskSpaceMonitor::sample);
        spaceMonitor = Optional.of(monitor);
        // A thread of its own, because the monitor writes to a disk that may hang.
        spaceThread = Optional.of(Thread.ofVirtual().name("disk-space").start(new RestartingLoop(() -> {
            try {
                while (true) {
                    monitor.check(engineDirectories.get(), SAMPLE_TIMEOUT);
                    Thread.sleep(interval);
                }
            } catch (InterruptedException e) {
                log.debug("Stopped measuring the disks");
            }
        }, log::error)));
    }

    /** Returns the latest measurements. Does not block. */
    public List<DiskSpace> space() {
        return spaceMonitor.map(DiskSpaceMonitor::space).orElse(List.of());
    }

    /** Returns the current faults and the filling disks. Does not block. */
    public List<HostCondition> conditions() {
        List<HostCondition> conditions = new ArrayList<>();
        for (Disk disk : disks.values()) {
            disk.fault.ifPresent(fault -> conditions.add(HostCondition.newBuilder().setDiskFault(fault).build()));
        }
        spaceMonitor.ifPresent(monitor -> conditions.addAll(monitor.conditions()));
        return conditions;
    }

    /** Returns the error for tasks while a disk hangs. Does not block. */
    public Optional<CodedError> hang() {
        return disks.values().stream().flatMap(disk -> disk.fault.stream()).filter(fault -> fault.getError().isEmpty())
                .findFirst()
                .map(fault -> new CodedError(Code.DISK_FAULT, "the disk of " + fault.getDirectory() + " hangs"));
    }

    /**
     * Checks the disks now, and blames a task's failure on a faulty one. A failure of the image or the program is left
     * as it is, unless it quotes the disk's error.
     */
    public ContainerRuntimeException attribute(ContainerRuntimeException failure) throws InterruptedException {
        Deadline deadline = Deadline.after(RECHECK_TIMEOUT);
        boolean ofNode = failure.kind() == ContainerRuntimeException.Kind.INFRASTRUCTURE
                && failure.error().code() == Code.CODE_UNSPECIFIED;
        for (Disk disk : disks.values()) {
            boolean _ = disk.startCheck().join(deadline.remaining());
            Optional<DiskFault> fault = disk.fault;
            if (fault.isPresent() && (ofNode || quotes(failure, fault.get()))) {
                return new ContainerRuntimeException(ContainerRuntimeException.Kind.INFRASTRUCTURE,
                        new CodedError(Code.DISK_FAULT, failure.reason()), failure);
            }
        }
        return failure;
    }

    private static boolean quotes(ContainerRuntimeException failure, DiskFault fault) {
        return !fault.getError().isEmpty()
                && failure.reason().toLowerCase(Locale.ROOT).contains(fault.getError().toLowerCase(Locale.ROOT));
    }

    @Override
    public void close() {
        thread.ifPresent(Thread::interrupt);
        spaceThread.ifPresent(Thread::interrupt);
    }

    /** The checks of one directory. */
    private static final class Disk {

        private final Path directory;
        private volatile Optional<DiskFault> fault = Optional.empty();
        private volatile String device = "";
        private volatile long fileSystem = -1;
        /** The kernel's counters of the block device. Some file systems have none. */
        private volatile Optional<Path> counters = Optional.empty();

        // Guarded by this.
        private @Nullable Thread check;
        private String lastWrites = "";
        private int stalledIntervals;

        Disk(Path directory) {
            this.directory = directory;
        }

        synchronized void onInterval() {
            String writes = completedWrites();
            stalledIntervals = check != null && writes.equals(lastWrites) ? stalledIntervals + 1 : 0;
            lastWrites = writes;
            if (stalledIntervals == (writes.isEmpty() ? INTERVALS_WITHOUT_COUNTERS : INTERVALS_UNTIL_HUNG)) {
                record(Optional.of(""));
            }
            Thread _ = startCheck();
        }

        /** Uses a platform thread, which may hang for good, and at most one. */
        synchronized Thread startCheck() {
            if (check == null) {
                check = Thread.ofPlatform().name("disk-check").daemon().start(() -> onChecked(write()));
            }
            return check;
        }

        private synchronized void onChecked(Optional<String> error) {
            check = null;
            stalledIntervals = 0;
            record(error);
        }

        private void record(Optional<String> error) {
            Optional<DiskFault> latest = error.map(text -> DiskFault.newBuilder().setDirectory(directory.toString())
                    .setDevice(device).setError(text).build());
            if (latest.isPresent() && !latest.equals(fault)) {
                fault = latest; // Before logging, which may need the same disk.
                Thread.startVirtualThread(() -> log.warn("Disk fault in {}: {}", directory,
                        error.filter(text -> !text.isEmpty()).orElse("writes hang")));
            } else if (latest.isEmpty() && fault.isPresent()) {
                fault = latest;
                log.info("The disk of {} works again", directory);
            }
        }

        /** Returns the system's error, if the write fails because of the disk. */
        private Optional<String> write() {
            findDevice();
            try (FileChannel file = FileChannel.open(directory.resolve(FILE_NAME), StandardOpenOption.CREATE,
                    StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
                file.write(ByteBuffer.wrap(new byte[]{1}));
                file.force(false);
                return Optional.empty();
            } catch (AccessDeniedException | NoSuchFileException e) {
                return Optional.empty(); // The agent does not run as root, or the engine has moved.
            } catch (IOException e) {
                String reason = e instanceof FileSystemException failure ? failure.getReason() : e.getMessage();
                return Optional.ofNullable(reason).filter(text -> !OTHER_ERRORS.matcher(text).find());
            }
        }

        private void findDevice() {
            try {
                long number = (Long) Files.getAttribute(directory, "unix:dev");
                if (number != fileSystem) {
                    counters = Optional.of(countersOf(number));
                    device = Files.getFileStore(directory).name();
                    fileSystem = number;
                    if (completedWrites().isEmpty() && device.startsWith("/dev/")) {
                        // The files of btrfs have a virtual device number.
                        counters = Optional.of(countersOf((Long) Files.getAttribute(Path.of(device), "unix:rdev")));
                    }
                }
            } catch (IOException e) {
                log.debug("Cannot find the device of {}", directory, e);
            }
        }

        private static Path countersOf(long deviceNumber) {
            long major = (deviceNumber >> 8) & 0xfff;
            long minor = (deviceNumber & 0xff) | ((deviceNumber >> 12) & 0xfff00);
            return Path.of("/sys/dev/block", major + ":" + minor, "stat");
        }

        /** Returns the number of writes that the device has completed; empty if it is unknown. */
        private String completedWrites() {
            try {
                return counters.isEmpty() ? "" : Files.readString(counters.get()).strip().split(" +", -1)[4];
            } catch (IOException e) {
                return "";
            }
        }
    }
}

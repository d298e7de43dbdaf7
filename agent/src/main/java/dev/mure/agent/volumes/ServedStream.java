package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRef;
import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost.ContainerPause;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.DurableFiles;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.VolumeFrame;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumePassStarted;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The source's side of one admitted volume stream. */
final class ServedStream {

    /**
     * The chroot keeps the daemon in the volume, even if a task replaces a directory with a symbolic link while it is
     * being read. The path comes from the environment, so that it needs no quoting.
     */
    private static final String DAEMON_CONFIG = """
            log file = /dev/null
            reverse lookup = no
            forward lookup = no
            [volume]
            path = %VOLUME_DIRECTORY%
            use chroot = yes
            read only = yes
            munge symlinks = no
            numeric ids = yes
            uid = 0
            gid = 0
            """;

    private final VolumeDirectories volumes;
    private final BackupStore backups;
    private final VolumeSettings settings;
    private final VolumeOrder order;
    private final VolumeChannel channel;

    ServedStream(VolumeDirectories volumes, BackupStore backups, VolumeSettings settings, VolumeOrder order,
            VolumeChannel channel) {
        this.settings = settings;
        this.volumes = volumes;
        this.backups = backups;
        this.order = order;
        this.channel = channel;
    }

    void run(BeforeCommand before) throws IOException, ContainerRuntimeException, InterruptedException {
        VolumeFrame request = channel.receive(VolumeFrame.KindCase.PASS, VolumeFrame.KindCase.BEFORE);
        Path data = served();
        VolumeFrame.Builder response = VolumeFrame.newBuilder().setFinished(ProtoTime.toProto(Duration.ZERO));
        if (request.hasPass()) {
            response.setFinished(ProtoTime.toProto(pass(data, request.getPass())));
        } else if (order.getServe().getBeforeCount() > 0) {
            List<VolumeUser> tasks = tasks();
            if (tasks.isEmpty()) {
                channel.send(VolumeFrame.newBuilder().setBeforeSkipped(true));
                return;
            }
            BeforeCommand.Report report = before.run(order.getServe().getBeforeList(), request.getAcceptsFailedPipe(),
                    tasks, channel::requireOpen);
            response.setBeforeError(report.error()).setBeforeWarning(report.warning());
        }
        channel.send(response);
    }

    private Path served() throws IOException, ContainerRuntimeException, InterruptedException {
        return order.getServe().hasRepositoryNumber()
                ? backups.served(order.getVolume(), order.getServe().getRepositoryNumber())
                : volumes.served(order);
    }

    /** Returns the duration of the pause. */
    private Duration pass(Path data, VolumePassRequest request)
            throws IOException, ContainerRuntimeException, InterruptedException {
        boolean live = request.getKind() == VolumePassRequest.Kind.LIVE;
        String identity = volumes.identity(data);
        VolumePassStarted.Builder started = VolumePassStarted.newBuilder();
        if (live) {
            // File times come from a coarse clock.
            started.setMark(identity + " " + Instant.now().minusSeconds(1).toEpochMilli());
            // A write to a mapped page changes the file's times only if the page is clean.
            new Mirror(data).sync();
        }
        if (live || request.getMark().isEmpty()) {
            started.setSizeBytes(TreeSize.of(data, channel::requireOpen).getSizeBytes());
        }
        Optional<Instant> since = request.getMark().isEmpty()
                ? Optional.empty()
                : Optional.of(since(request.getMark(), identity, Instant.now()));
        Duration limit = ProtoTime.toDuration(order.getServe().getMaxPause());
        Duration pause = Duration.ZERO;
        switch (request.getKind()) {
            case LIVE -> transfer(data, started.setChanging(true), since, ToolProcess.Check.NONE);
            case STOPPED -> {
                requireUnused();
                transferUnchanged(data, started, since, ToolProcess.Check.NONE);
                requireUnused();
            }
            case PAUSED -> {
                if (limit.isPositive()) {
                    volumes.pauseLock().lockInterruptibly();
                    try {
                        channel.requireOpen();
                        pause = transferPaused(data, started, since, limit);
                    } finally {
                        volumes.pauseLock().unlock();
                    }
                } else {
                    transfer(data, started.setChanging(true), since, ToolProcess.Check.NONE);
                }
            }
            case KIND_UNSPECIFIED, UNRECOGNIZED -> throw VolumeException.permanent("its agent is too old for the pass");
        }
        // A volume that was deleted or replaced meanwhile has emptied the mirror.
        if (!volumes.identity(served()).equals(identity)) {
            throw VolumeException.retryable("volume " + order.getVolume() + " was replaced during the copy");
        }
        return pause;
    }

    /** Returns the time of a mark. For a mark of other data, or of a clock that was set back, all files have changed. */
    private static Instant since(String mark, String identity, Instant now) {
        String millis = mark.startsWith(identity + " ") ? mark.substring(identity.length() + 1) : "";
        Instant time = Instant.ofEpochMilli(millis.matches("[0-9]{1,15}") ? Long.parseLong(millis) : 0);
        return time.isAfter(now) ? Instant.EPOCH : time;
    }

    private Duration transferPaused(Path data, VolumePassStarted.Builder started, Optional<Instant> since,
            Duration limit) throws IOException, ContainerRuntimeException, InterruptedException {
        // Whoever has paused a task already resumes it.
        List<ContainerRef> running =
                tasks().stream().filter(task -> !task.paused()).map(VolumeUser::container).toList();
        if (running.isEmpty()) {
            transferUnchanged(data, started, since, ToolProcess.Check.NONE);
            return Duration.ZERO;
        }
        // The guard resumes the tasks up to a tenth of the limit early.
        Deadline nearLimit = Deadline.after(limit.minus(limit.dividedBy(10)));
        Supplier<VolumeException> ended = () -> nearLimit.isExpired()
                ? VolumeException.permanent("the pause ended before the copy; its limit is " + GoDuration.format(limit)
                        + ", and changing files take 3 to 5 s per GB: use 0 with a --backup-before dump, or raise"
                        + " --backup-max-pause")
                : VolumeException.retryable(
                        "a task on volume " + order.getVolume() + " was stopped or resumed during the pause");
        Path record = volumes.recordPause(running);
        try (ContainerPause pause = volumes.host().pause(running, limit)) {
            try {
                transferUnchanged(data, started, since, () -> {
                    if (pause.isOver()) {
                        throw ended.get();
                    }
                });
            } catch (VolumeException e) {
                throw pause.end().isEmpty() ? ended.get() : e; // The end of the pause explains a change.
            }
            return pause.end().orElseThrow(ended);
        } finally {
            Files.deleteIfExists(record);
        }
    }

    /** Fails if anything wrote meanwhile, such as a short job, a container that is no task, or a process of the host. */
    private void transferUnchanged(Path data, VolumePassStarted.Builder started, Optional<Instant> since,
            ToolProcess.Check check) throws IOException, InterruptedException {
        Instant began = Instant.now();
        transfer(data, started, since, check);
        // Later times are from before the clock was set back.
        Instant horizon = Instant.now().plus(Duration.ofMinutes(10));
        try (ToolProcess find = ToolProcess.start(data, List.of("find", ".", "-xdev", "-newerct", began.toString(), "!",
                "-newerct", horizon.toString(), "-print", "-quit"))) {
            List<String> changed = new ArrayList<>();
            int exitCode = find.readOutput(changed::add, check);
            if (!changed.isEmpty()) {
                throw VolumeException.retryable("volume " + order.getVolume() + " changed during its last pass, at "
                        + changed.getFirst() + ": stop what else writes to it");
            }
            if (exitCode != 0) {
                throw VolumeException.retryable(find.firstMessage());
            }
        }
    }

    private void transfer(Path data, VolumePassStarted.Builder started, Optional<Instant> since,
            ToolProcess.Check check) throws IOException, InterruptedException {
        channel.send(VolumeFrame.newBuilder().setStarted(started.setTime(ProtoTime.toTimestamp(Instant.now()))));
        List<String> command = new ArrayList<>(List.of("find", ".", "-xdev", "-ignore_readdir_race", "-mindepth", "1",
                "-type", "d", "-printf", "%i %p\\0"));
        since.ifPresent(time -> command.addAll(List.of("-o", "-type", "f", "-newerct", time.toString(), "-print0")));
        try (ToolProcess find = ToolProcess.start(data, command)) {
            int _ = ToolProcess.await(channel.sendOutput(find), check);
        }
        Path config = volumes.stateDirectory().resolve("rsyncd.conf");
        synchronized (volumes) {
            if (!Files.exists(config) || !Files.readString(config).equals(DAEMON_CONFIG)) {
                DurableFiles.replace(config, DAEMON_CONFIG);
            }
        }
        while (channel.receive(VolumeFrame.KindCase.RSYNC, VolumeFrame.KindCase.FINISH).hasRsync()) {
            try (ToolProcess daemon =
                    ToolProcess.start(data, List.of("rsync", "--server", "--daemon", "--config=" + config, "."),
                            Map.of("PATH", settings.searchPath(), "VOLUME_DIRECTORY", data.toString()), _ -> false)) {
                var _ = channel.relay(daemon, check); // The reader judges both exit codes.
            }
        }
    }

    private void requireUnused() throws VolumeException, ContainerRuntimeException, InterruptedException {
        if (!order.getServe().getMirror() && !order.getServe().hasRepositoryNumber()) {
            volumes.requireUnused(order.getVolume());
        }
    }

    private List<VolumeUser> tasks() throws ContainerRuntimeException, InterruptedException {
        return volumes.host().users(order.getVolume()).stream()
                .filter(user -> user.nodeId().equals(volumes.nodeId())).toList();
    }
}

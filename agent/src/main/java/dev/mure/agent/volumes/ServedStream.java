package dev.mure.agent.volumes;

import dev.mure.agent.runtime.ContainerRuntimeException;
import dev.mure.agent.runtime.VolumeHost.VolumeUser;
import dev.mure.features.ProtoTime;
import dev.mure.node.DurableFiles;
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
    private final GroupBarriers barriers;
    private final VolumeSettings settings;
    private final VolumeOrder order;
    private final VolumeChannel channel;

    ServedStream(VolumeDirectories volumes, BackupStore backups, GroupBarriers barriers, VolumeSettings settings,
            VolumeOrder order, VolumeChannel channel) {
        this.settings = settings;
        this.volumes = volumes;
        this.backups = backups;
        this.barriers = barriers;
        this.order = order;
        this.channel = channel;
    }

    void run(BeforeCommand before) throws IOException, ContainerRuntimeException, InterruptedException {
        VolumeFrame request = channel.receive(VolumeFrame.KindCase.PASS, VolumeFrame.KindCase.BEFORE);
        Path data = served();
        channel.send(request.hasPass()
                ? VolumeFrame.newBuilder().setFinished(ProtoTime.toProto(pass(data, request.getPass())))
                : prepare(before, request.getAcceptsFailedPipe()));
    }

    /** Runs the order's command, in step with the other volumes of its group. Returns the response. */
    private VolumeFrame.Builder prepare(BeforeCommand before, boolean checkPipes)
            throws IOException, ContainerRuntimeException, InterruptedException {
        barriers.await(order, GroupBarriers.Stage.COPIED, channel::requireOpen);
        VolumeFrame.Builder response = VolumeFrame.newBuilder().setFinished(ProtoTime.toProto(Duration.ZERO));
        if (order.getServe().getBeforeCount() > 0) {
            List<VolumeUser> tasks = volumes.tasks(order.getVolume());
            if (tasks.isEmpty()) {
                response.setBeforeSkipped(true);
            } else {
                BeforeCommand.Report report =
                        before.run(order.getServe().getBeforeList(), checkPipes, tasks, channel::requireOpen);
                response.setBeforeError(report.error()).setBeforeWarning(report.warning());
            }
        }
        barriers.await(order, GroupBarriers.Stage.PREPARED, channel::requireOpen);
        return response;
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
        Duration pause = Duration.ZERO;
        switch (request.getKind()) {
            case LIVE -> transferChanging(data, started, since);
            case STOPPED -> {
                requireUnused();
                if (order.getServe().getGroupId().isEmpty()) {
                    transferUnchanged(data, started, since, Instant.now(), ToolProcess.Check.NONE);
                } else {
                    pause = transferPaused(data, started, since);
                }
                requireUnused();
            }
            case PAUSED -> {
                if (ProtoTime.toDuration(order.getServe().getMaxPause()).isPositive()) {
                    pause = transferPaused(data, started, since);
                } else {
                    transferChanging(data, started, since);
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

    private void transferChanging(Path data, VolumePassStarted.Builder started, Optional<Instant> since)
            throws IOException, InterruptedException {
        transfer(data, started.setChanging(true).setTime(ProtoTime.toTimestamp(Instant.now())), since,
                ToolProcess.Check.NONE);
    }

    private Duration transferPaused(Path data, VolumePassStarted.Builder started, Optional<Instant> since)
            throws IOException, InterruptedException {
        SharedPause pause = barriers.awaitPause(order, channel::requireOpen);
        Optional<VolumeException> failure = Optional.empty();
        try {
            SharedPause.Moment moment = pause.awaitBeginning(channel::requireOpen);
            transferUnchanged(data, started.setMoment(moment.id()), since, moment.time(), moment.lasts());
        } catch (VolumeException e) {
            failure = Optional.of(e);
        } finally {
            pause.release();
        }
        Duration duration = pause.awaitEnd(); // An early end of the pause explains a change.
        if (failure.isPresent()) {
            throw failure.get();
        }
        return duration;
    }

    /** Fails if anything wrote meanwhile, such as a short job, a container that is no task, or a process of the host. */
    private void transferUnchanged(Path data, VolumePassStarted.Builder started, Optional<Instant> since, Instant began,
            ToolProcess.Check check) throws IOException, InterruptedException {
        transfer(data, started.setTime(ProtoTime.toTimestamp(began)), since, check);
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
        channel.send(VolumeFrame.newBuilder().setStarted(started));
        List<String> command = new ArrayList<>(List.of("find", ".", "-xdev", "-ignore_readdir_race", "-mindepth", "1",
                "-type", "d", "-printf", "%i %p\\0"));
        since.ifPresent(time -> command.addAll(List.of("-o", "-type", "f", "-newerct", time.toString(), "-print0",
                "-size", "+1M", "-printf", "size=%s,%b %p\\0")));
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
}

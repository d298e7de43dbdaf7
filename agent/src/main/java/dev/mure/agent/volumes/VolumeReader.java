package dev.mure.agent.volumes;

import dev.mure.agent.runtime.FreeSpace;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.features.ProtoTime;
import dev.mure.node.Deadline;
import dev.mure.node.ExponentialBackoff;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeFrame;
import dev.mure.v1.VolumeOrder;
import dev.mure.v1.VolumePassRequest;
import dev.mure.v1.VolumePassStarted;
import dev.mure.v1.VolumeSource;
import dev.mure.v1.VolumeStreamRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Updates a mirror from the node that serves its volume. See "One pass" in docs/developers/volumes.md. */
final class VolumeReader {

    private static final ExponentialBackoff DIAL_BACKOFF =
            new ExponentialBackoff(Duration.ofMillis(10), Duration.ofMillis(500));

    /** Moves the stream to descriptors 3 and 4 for {@link #REMOTE_SHELL}, and rsync's own output to standard error. */
    private static final List<String> RSYNC =
            List.of("sh", "-c", "exec rsync \"$@\" 3<&0 4>&1 </dev/null 1>&2", "sh");
    /** Like ssh, it exits when the source's output ends, which rsync waits for. */
    private static final String REMOTE_SHELL = "--rsh=sh -c 'exec 5<&0 2>&-; cat <&5 >&4 & exec cat <&3 4>&- 5<&-' sh";
    private static final List<String> COMMON_OPTIONS = List.of("-aHAXx", "--numeric-ids", "--modify-window=-1", "-z",
            "--zc=lz4", "--blocking-io", "--info=progress2", "--no-human-readable", "--no-motd", REMOTE_SHELL);
    /**
     * Also copies ACLs as attributes: {@code -A} alone can empty the group entry when a special mode bit changes. Any
     * such rule turns off rsync's own exclusion of {@code system.*}. SELinux labels belong to the host, which denies
     * their removal.
     */
    private static final List<String> XATTR_FILTER =
            List.of("--filter=+x system.posix_acl_*", "--filter=-x system.*", "--filter=-x security.selinux");
    private static final List<String> UPDATE_OPTIONS = List.of("--files-from=../mure-changed", "--from0", "--existing",
            "--ignore-missing-args", "--ignore-times", "--inplace", "--force", "-B8192");
    private static final Pattern PROGRESS = Pattern.compile(" *([0-9]{1,18}) +[0-9]+% .*");
    private static final int FILES_VANISHED = 24;

    private final AgentVolumes.Dialer dialer;
    private final VolumeSettings settings;
    private final VolumeSource source;
    private final VolumeStreamRequest request;
    private final Mirror mirror;
    private final long reserve;
    private final Consumer<TransferProgress> progress;
    private volatile long changedBytes;
    private volatile long expectedBytes;

    /**
     * The outcome of a pass.
     *
     * @param time the moment at which the source began the pass
     * @param changing true if the tasks were free to write meanwhile
     * @param moment identifies the pause of a group; empty without one
     */
    record Pass(long changedBytes, Duration duration, Instant time, Duration pause, boolean changing, String moment) {}

    VolumeReader(AgentVolumes.Dialer dialer, VolumeSettings settings, VolumeOrder order, VolumeSource source,
            Mirror mirror, Consumer<TransferProgress> progress) {
        this.dialer = dialer;
        this.settings = settings;
        this.source = source;
        this.request = VolumeStreamRequest.newBuilder().setOperationId(order.getOperationId())
                .setVolume(order.getVolume()).build();
        this.mirror = mirror;
        // A repository on the same disk stops at the full reserve, and must not stop the backups to S3.
        boolean toS3 = order.getBackup().getRepositoriesList().stream().anyMatch(to -> !to.getS3().isEmpty());
        this.reserve = toS3 ? FreeSpace.RESERVE_BYTES / 2 : FreeSpace.RESERVE_BYTES;
        this.progress = progress;
    }

    /** Has the source run the backup's {@code before} command, if there is one, and wait for its group. */
    VolumeFrame runBefore() throws IOException, InterruptedException {
        try (VolumeChannel channel = connect()) {
            channel.send(VolumeFrame.newBuilder().setBefore(true).setAcceptsFailedPipe(true));
            return channel.receive(VolumeFrame.KindCase.FINISHED, VolumeFrame.KindCase.BEFORE_SKIPPED);
        }
    }

    Pass pass(VolumePassRequest.Kind kind) throws IOException, InterruptedException {
        long began = System.nanoTime();
        changedBytes = 0;
        expectedBytes = 0;
        requireSpace(0);
        mirror.beginWriting();
        boolean first = Mirror.isEmpty(mirror.data());
        // Any mark that the source does not know makes it list all files.
        String mark = first ? "" : Optional.of(mirror.mark()).filter(known -> !known.isEmpty()).orElse("unknown");
        boolean live = kind == VolumePassRequest.Kind.LIVE;
        try (VolumeChannel channel = connect()) {
            channel.send(VolumeFrame.newBuilder().setPass(VolumePassRequest.newBuilder().setKind(kind).setMark(mark)));
            VolumePassStarted started = channel.receive(VolumeFrame.KindCase.STARTED).getStarted();
            mirror.setCompletedBy("");
            // The mirror's size matters only if the disk could not take the whole volume again.
            if (started.getSizeBytes() >= settings.spaceBeyond(mirror.data(), reserve)) {
                requireSpace(started.getSizeBytes() - TreeSize.of(mirror.data(), channel::requireOpen).getSizeBytes());
            }
            if (first) {
                expectedBytes = started.getSizeBytes();
                mirror.setMark(started.getMark()); // Lets another pass continue an interrupted first copy.
            }
            boolean listComplete = updateChangedFiles(channel, started.getChanging());
            rsync(channel,
                    live ? List.of("--delete", "--sparse", "--ignore-existing") : List.of("--delete", "--sparse"),
                    started.getChanging());
            channel.send(VolumeFrame.newBuilder().setFinish(true));
            mirror.endWriting(); // Meanwhile, the source checks that nothing has written to the volume.
            Duration pause = ProtoTime.toDuration(channel.receive(VolumeFrame.KindCase.FINISHED).getFinished());
            if (live && listComplete) {
                mirror.setMark(started.getMark());
            }
            return new Pass(changedBytes, Duration.ofNanos(System.nanoTime() - began),
                    ProtoTime.toInstant(started.getTime()), pause, started.getChanging(), started.getMoment());
        }
    }

    /** Returns false if the source could not list all changed files, because directories vanished meanwhile. */
    private boolean updateChangedFiles(VolumeChannel channel, boolean changing)
            throws IOException, InterruptedException {
        int exitCode;
        try (OutputStream list = Files.newOutputStream(mirror.data().resolveSibling("mure-listed"))) {
            exitCode = channel.receiveOutput(list);
        }
        if (exitCode != 0 && !changing) {
            throw VolumeException.retryable("node " + source.getNodeName() + " cannot list the changed files");
        }
        ToolProcess.run(mirror.data(), "sh", "-c", AgentVolumes.DELETE_SUSPECTS);
        if (Files.size(mirror.data().resolveSibling("mure-changed")) > 0) {
            rsync(channel, UPDATE_OPTIONS, changing);
        }
        return exitCode == 0;
    }

    private void rsync(VolumeChannel channel, List<String> options, boolean changing)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(RSYNC);
        command.addAll(COMMON_OPTIONS);
        command.addAll(XATTR_FILTER);
        command.addAll(options);
        command.addAll(List.of("source::volume/", "."));
        long before = changedBytes;
        channel.send(VolumeFrame.newBuilder().setRsync(true));
        try (ToolProcess rsync = ToolProcess.start(mirror.data(), command,
                Map.of("PATH", settings.searchPath()), line -> !recordProgress(line, before))) {
            VolumeChannel.ExitCodes codes = channel.relay(rsync, () -> requireSpace(0));
            List<String> messages = rsync.messages();
            if (isSuccess(codes.local(), changing) && isSuccess(codes.remote(), changing)) {
                return;
            }
            requireSpace(0);
            String reason = messages.stream().filter(line -> !line.startsWith("file has vanished")).findFirst()
                    .orElse("exit code " + codes.local() + " here, and " + codes.remote() + " on the source");
            String error = "cannot copy volume " + request.getVolume() + " from node " + source.getNodeName() + ": "
                    + reason;
            throw reason.contains("No space left") || reason.contains("not supported")
                    ? VolumeException.permanent(error)
                    : VolumeException.retryable(error);
        }
    }

    private void requireSpace(long bytes) throws VolumeException {
        settings.requireSpace(mirror.data(), bytes, reserve);
    }

    private static boolean isSuccess(int exitCode, boolean changing) {
        return exitCode == 0 || (changing && exitCode == FILES_VANISHED);
    }

    /** Returns false if the line is not about progress. */
    private boolean recordProgress(String line, long before) {
        Matcher matcher = PROGRESS.matcher(line);
        if (!matcher.matches()) {
            return false;
        }
        long done = before + Long.parseLong(matcher.group(1));
        changedBytes = done;
        progress.accept(TransferProgress.newBuilder().setDoneBytes(done)
                .setTotalBytes(expectedBytes <= 0 ? 0 : Math.max(done, expectedBytes)).build());
        return true;
    }

    private VolumeChannel connect() throws IOException, InterruptedException {
        Deadline deadline = Deadline.after(settings.admissionTimeout());
        for (int failures = 0;; failures++) {
            CompletableFuture<TunnelStream> attempt = dialer.connect(source, request);
            try {
                return new VolumeChannel(attempt.get(), source.getNodeName(), settings.peerTimeout());
            } catch (InterruptedException e) {
                var _ = attempt.thenAccept(TunnelStream::close);
                throw e;
            } catch (ExecutionException e) {
                if (deadline.isExpired()) {
                    throw VolumeException.retryable("cannot read volume " + request.getVolume() + " from node "
                            + source.getNodeName() + " at " + source.getTrafficAddress() + ": "
                            + Objects.requireNonNullElse(e.getCause(), e).getMessage());
                }
            }
            Thread.sleep(DIAL_BACKOFF.delay(failures));
        }
    }
}

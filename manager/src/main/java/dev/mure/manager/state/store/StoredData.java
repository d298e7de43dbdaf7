package dev.mure.manager.state.store;

import com.google.protobuf.Timestamp;
import com.google.protobuf.util.Timestamps;
import dev.mure.v1.BackupDestination;
import dev.mure.v1.BackupLocation;
import dev.mure.v1.ContainerStatus;
import dev.mure.v1.ErrorReason;
import dev.mure.v1.ErrorReason.Code;
import dev.mure.v1.Event;
import dev.mure.v1.FailedTask;
import dev.mure.v1.FailureHistory;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.RolloutFailure;
import dev.mure.v1.RolloutState;
import dev.mure.v1.Service;
import dev.mure.v1.SnapshotRecord;
import dev.mure.v1.Task;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskStatus;
import dev.mure.v1.VolumeBackups;
import java.text.ParseException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts what earlier releases have stored or reported to the current form, by filling in the fields that an object
 * itself implies. With {@link PrivateParts}, the only code that reads facts from stored sentences.
 *
 * <p>{@link StateDraft} converts each object that it stores, from a snapshot or from the log, and retains the
 * {@link Originals}. A conversion is idempotent, reads only its object, and changes no version.
 */
final class StoredData {

    /** The beginning of an error that was reported without a code. Its group, if it has one, is the subject. */
    private record ErrorText(Code code, Pattern prefix) {
        ErrorText(Code code, String prefix) {
            this(code, Pattern.compile(prefix));
        }
    }

    private static final String UNHEALTHY = "task: unhealthy container";
    private static final String REJECTED_PROBE = UNHEALTHY + ": GET \\S+ on port \\d+: status \\d+ for Host: \\S+";

    /**
     * The first match wins. Only beginnings are matched, because the output of a health check can follow. A new code
     * needs no pattern.
     */
    private static final List<ErrorText> AGENT_ERRORS = List.of(
            new ErrorText(Code.DEFAULT_PROBE_HOST_REJECTED, REJECTED_PROBE + "; if the program checks the host"),
            new ErrorText(Code.PROBE_HOST_REJECTED, REJECTED_PROBE + " with X-Forwarded-Proto"),
            new ErrorText(Code.IMAGE_HEALTH_CHECK_FAILED, UNHEALTHY + ": the image's HEALTHCHECK failed"),
            new ErrorText(Code.UNHEALTHY, UNHEALTHY),
            new ErrorText(Code.OUT_OF_MEMORY, "task: non-zero exit \\(137\\): out of memory"),
            new ErrorText(Code.NON_ZERO_EXIT, "task: non-zero exit"),
            new ErrorText(Code.REGISTRY_BUSY, "registry \\S+ is busy"),
            new ErrorText(Code.REGISTRY_UNREACHABLE, "registry \\S+ (?:is out of reach|does not answer)"),
            new ErrorText(Code.REGISTRY_LOGIN_MISSING, "no login for registry "),
            new ErrorText(Code.REGISTRY_LOGIN_REFUSED, "registry \\S+ refuses "),
            new ErrorText(Code.PUSHED_IMAGE_UNREACHABLE, "can't fetch the pushed image: |no copy of image "),
            new ErrorText(Code.TOO_MANY_IMAGE_TRANSFERS, "too many image transfers"),
            new ErrorText(Code.SECRET_REMOVED, "secret (\\S+) was removed"),
            new ErrorText(Code.CONFIG_REMOVED, "config (\\S+) was removed"),
            new ErrorText(Code.VOLUME_OUTDATED, "volume (\\S+) is outdated on this node"),
            new ErrorText(Code.VOLUME_DATA_MISSING, "volume (\\S+) has (?:no|lost its|older) data on this node"),
            new ErrorText(Code.VOLUME_MARKER_UNREADABLE, "volume (\\S+) cannot be checked on this node"),
            new ErrorText(Code.VOLUME_DIFFERS, "volume (.+?) is there with "));

    /** All other reasons of the scheduler that were stored without a code are about the task's data. */
    private static final List<ErrorText> SCHEDULER_ERRORS = List.of(
            new ErrorText(Code.NO_SUITABLE_NODE, "no suitable node"),
            new ErrorText(Code.OLD_TASK_USES_CAPACITY, ".* has the data of .*, but no capacity for a second task$"),
            new ErrorText(Code.WAITING_FOR_DATA, ""));

    private static final String HELD = "held: its agent has changes that the cluster has lost";
    private static final Pattern DOWN_SINCE =
            Pattern.compile("agent not heard from since (\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d)(?:\\.\\d+)?Z");
    private static final String DISCARDED = "held by an agent, known to nobody";

    private StoredData() {}

    /** The message prevails, because a release that applies only the message leaves the fields as it has found them. */
    static Node node(Node node) {
        boolean held = node.getMessage().equals(HELD)
                || (node.getHeld() && node.getState() == NodeState.NODE_STATE_READY && !node.getMessage().isEmpty());
        Node.Builder converted = node.toBuilder().setHeld(held);
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            downSince(node.getMessage()).ifPresent(converted::setDownSince);
        } else {
            converted.clearDownSince();
        }
        return converted.build();
    }

    private static Optional<Timestamp> downSince(String message) {
        Matcher time = DOWN_SINCE.matcher(message);
        try {
            return time.lookingAt() ? Optional.of(Timestamps.parse(time.group(1) + 'Z')) : Optional.empty();
        } catch (ParseException _) {
            return Optional.empty(); // Applying an entry must not fail, whatever it contains.
        }
    }

    static Task task(Task task) {
        Task.Builder converted = task.toBuilder();
        if (task.hasStatus()) {
            converted.setStatus(status(task.getStatus()));
        }
        if (task.getServiceId().isEmpty() && task.getStatus().getMessage().equals(DISCARDED)) {
            converted.getStatusBuilder().setMessage(Mutations.UNKNOWN_TASK_MESSAGE);
        }
        if (TaskStates.isLeaving(task) && task.getDesired().getClockMillis() == 0) {
            converted.getDesiredBuilder().setClockMillis(task.getLeaving().getClockMillis());
        }
        PrivateParts.derive(converted);
        return converted.build();
    }

    private static TaskStatus status(TaskStatus status) {
        TaskStatus.Builder converted = status.toBuilder();
        boolean pending = TaskStates.isBefore(status.getState(), TaskState.TASK_STATE_ASSIGNED);
        missingReason(status.getErrorReason(), status.getError(), pending ? SCHEDULER_ERRORS : AGENT_ERRORS)
                .ifPresent(converted::setErrorReason);
        ContainerStatus container = status.getContainer();
        if (container.getExitCode() != 0 && !container.getStarted()) {
            converted.getContainerBuilder().setStarted(true);
        }
        return converted.build();
    }

    /** Returns the reason that an error implies, unless the stored reason has a code that this release knows. */
    private static Optional<ErrorReason> missingReason(ErrorReason stored, String error, List<ErrorText> texts) {
        if (error.isEmpty() || (stored.getCode() != Code.CODE_UNSPECIFIED && stored.getCode() != Code.UNRECOGNIZED)) {
            return Optional.empty();
        }
        for (ErrorText text : texts) {
            Matcher matcher = text.prefix.matcher(error);
            if (matcher.lookingAt()) {
                String subject = matcher.groupCount() == 0 ? "" : matcher.group(1);
                return Optional.of(ErrorReason.newBuilder().setCode(text.code).setSubject(subject).build());
            }
        }
        return Optional.empty();
    }

    static Service service(Service service) {
        Service.Builder converted = service.toBuilder();
        PrivateParts.derive(converted);
        return converted.build();
    }

    /** Converts the copies of failed tasks. */
    static Revision revision(Revision revision) {
        if (!revision.hasFailureHistory()) {
            return revision;
        }
        Revision.Builder converted = revision.toBuilder();
        FailureHistory.Builder history = converted.getFailureHistoryBuilder();
        history.getRetainedBuilderList().forEach(StoredData::convert);
        if (history.hasNewest()) {
            convert(history.getNewestBuilder());
        }
        if (history.getRecent().getAll().hasNewest()) {
            convert(history.getRecentBuilder().getAllBuilder().getNewestBuilder());
        }
        if (history.getRecent().getOutOfMemory().hasNewest()) {
            convert(history.getRecentBuilder().getOutOfMemoryBuilder().getNewestBuilder());
        }
        return converted.build();
    }

    private static void convert(FailedTask.Builder failed) {
        if (failed.hasTask()) {
            failed.setTask(task(failed.getTask()));
        }
    }

    static Rollout rollout(Rollout rollout) {
        Rollout.Builder converted = rollout.toBuilder();
        if (rollout.hasFailure()) {
            converted.setFailure(failure(rollout.getFailure()));
        }
        boolean paused = rollout.getState() == RolloutState.ROLLOUT_STATE_PAUSED
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
        if (paused && !rollout.hasPausedAt()) {
            converted.setPausedAt(rollout.getMeta().getUpdatedAt());
        }
        PrivateParts.derive(converted);
        return converted.build();
    }

    private static RolloutFailure failure(RolloutFailure failure) {
        RolloutFailure.Builder converted = failure.toBuilder();
        missingReason(failure.getErrorReason(), failure.getError(), AGENT_ERRORS).ifPresent(converted::setErrorReason);
        return converted.build();
    }

    static NamedObject object(NamedObject object) {
        NamedObject.Builder converted = object.toBuilder();
        if (object.getStack().getRollout().hasFailure()) {
            converted.getStackBuilder().getRolloutBuilder()
                    .setFailure(failure(object.getStack().getRollout().getFailure()));
        }
        if (object.getCertificate().hasOrder() && !object.getCertificate().getOrder().hasPlacedAt()) {
            converted.getCertificateBuilder().getOrderBuilder().setPlacedAt(object.getMeta().getUpdatedAt());
        }
        if (object.hasVolumeBackups()) {
            converted.setVolumeBackups(backups(object.getVolumeBackups()));
        }
        PrivateParts.derive(converted);
        return converted.build();
    }

    /** Of a policy that has ended, only the locations of its snapshots may be left. */
    private static VolumeBackups backups(VolumeBackups backups) {
        if (backups.hasPolicy() || backups.hasEndedPolicy()) {
            return backups;
        }
        List<BackupDestination> destinations = backups.getLocationsList().stream()
                .filter(location -> location.getRun() > 0 && location.getDeleteOrderId().isEmpty())
                .map(BackupLocation::getDestination).distinct().toList();
        VolumeBackups.Builder converted = backups.toBuilder();
        if (!destinations.isEmpty()) {
            converted.getEndedPolicyBuilder().addAllDestinations(destinations);
        }
        return converted.build();
    }

    /**
     * Returns the event horizon of the cluster's record. If it has none, assumes the worst, unless the cluster is too
     * young to have evicted events.
     */
    static Event eventHorizon(SnapshotRecord record) {
        List<Event> events = record.getEventsList();
        if (record.hasEventHorizon() || events.isEmpty() || (events.size() < Applier.MAX_EVENTS / 2
                && events.getLast().getClockMillis() <= Applier.EVENT_RETENTION_MILLIS)) {
            return record.getEventHorizon();
        }
        return Event.newBuilder().setIndex(events.getFirst().getIndex() - 1).setAt(events.getFirst().getAt()).build();
    }
}

package dev.mure.docker;

import com.google.protobuf.Timestamp;
import dev.mure.features.ProtoTime;
import dev.mure.v1.FailureKind;
import dev.mure.v1.Node;
import dev.mure.v1.NodeState;
import dev.mure.v1.PauseCause;
import dev.mure.v1.PortConfig;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StopCause;
import dev.mure.v1.TaskState;
import dev.mure.v1.UpdateConfig;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;

/** Formats schema values for users the way Docker does: lower-case enum names, ids, images and timestamps. */
public final class DockerText {
    private static final int SHORT_ID_LENGTH = 12;

    private DockerText() {}

    public static String of(TaskState state) {
        return switch (state) {
            case TASK_STATE_NEW -> "new";
            case TASK_STATE_PENDING -> "pending";
            case TASK_STATE_ASSIGNED -> "assigned";
            case TASK_STATE_ACCEPTED -> "accepted";
            case TASK_STATE_PREPARING -> "preparing";
            case TASK_STATE_READY -> "ready";
            case TASK_STATE_STARTING -> "starting";
            case TASK_STATE_RUNNING -> "running";
            case TASK_STATE_COMPLETE -> "complete";
            case TASK_STATE_SHUTDOWN -> "shutdown";
            case TASK_STATE_FAILED -> "failed";
            case TASK_STATE_REJECTED -> "rejected";
            case TASK_STATE_REMOVE -> "remove";
            case TASK_STATE_ORPHANED -> "orphaned";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(RolloutState state) {
        return switch (state) {
            case ROLLOUT_STATE_UPDATING -> "updating";
            case ROLLOUT_STATE_PAUSED -> "paused";
            case ROLLOUT_STATE_COMPLETED -> "completed";
            case ROLLOUT_STATE_ROLLBACK_STARTED -> "rollback_started";
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> "rollback_paused";
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> "rollback_completed";
            case ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(UpdateConfig.FailureAction action) {
        return switch (action) {
            case PAUSE, FAILURE_ACTION_UNSPECIFIED -> "pause";
            case CONTINUE -> "continue";
            case ROLLBACK -> "rollback";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(NodeState state) {
        return switch (state) {
            case NODE_STATE_READY -> "ready";
            case NODE_STATE_DOWN -> "down";
            case NODE_STATE_UNKNOWN, UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(Node.Availability availability) {
        return switch (availability) {
            case ACTIVE, AVAILABILITY_UNSPECIFIED -> "active";
            case PAUSE -> "pause";
            case DRAIN -> "drain";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(UpdateConfig.Order order) {
        return switch (order) {
            case STOP_FIRST, ORDER_UNSPECIFIED -> "stop-first";
            case START_FIRST -> "start-first";
            case AUTO -> "auto";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(PortConfig.Protocol protocol) {
        return switch (protocol) {
            case TCP, PROTOCOL_UNSPECIFIED -> "tcp";
            case UDP -> "udp";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(FailureKind kind) {
        return switch (kind) {
            case FAILURE_KIND_NONE -> "none";
            case FAILURE_KIND_APPLICATION -> "application";
            case FAILURE_KIND_IMAGE -> "image";
            case FAILURE_KIND_INFRASTRUCTURE -> "infrastructure";
            case UNRECOGNIZED -> "unknown";
        };
    }

    public static String of(PauseCause cause) {
        return switch (cause) {
            case PAUSE_CAUSE_UNSPECIFIED -> "";
            case PAUSE_CAUSE_FAILURE -> "failure";
            case PAUSE_CAUSE_NO_PROGRESS -> "no progress";
            case PAUSE_CAUSE_REQUEST -> "request";
            case PAUSE_CAUSE_CANARY -> "canary";
            case PAUSE_CAUSE_STAGE -> "stage";
            case PAUSE_CAUSE_STEP -> "step";
            case PAUSE_CAUSE_HOOK_FAILED -> "failed hook";
            case PAUSE_CAUSE_NO_PRIMARY -> "no primary";
            case PAUSE_CAUSE_NODE_LOST -> "lost node";
            case UNRECOGNIZED -> "unknown";
        };
    }

    /** Returns, for example, {@code scale-down}; empty if the cause is not known. */
    public static String of(StopCause cause) {
        return cause == StopCause.STOP_CAUSE_UNSPECIFIED || cause == StopCause.UNRECOGNIZED
                ? ""
                : cause.name().substring("STOP_CAUSE_".length()).toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Capitalizes the first letter, as in tables. */
    public static String capitalize(String word) {
        return word.isEmpty() ? word : Character.toUpperCase(word.charAt(0)) + word.substring(1);
    }

    /** Returns the first twelve characters of an id. */
    public static String shortId(String id) {
        return id.length() <= SHORT_ID_LENGTH ? id : id.substring(0, SHORT_ID_LENGTH);
    }

    /** Returns the image reference without its digest. */
    public static String withoutDigest(String image) {
        int at = image.indexOf('@');
        return at < 0 ? image : image.substring(0, at);
    }

    /** Converts a number to the form that Go prints: without an exponent or trailing zeros. */
    public static BigDecimal decimal(float value) {
        BigDecimal decimal = new BigDecimal(Float.toString(value)).stripTrailingZeros();
        return decimal.scale() < 0 ? decimal.setScale(0) : decimal;
    }

    /** Returns the time elapsed between the timestamp and {@code now}. */
    public static Duration since(Timestamp time, Instant now) {
        return Duration.between(ProtoTime.toInstant(time), now);
    }

    /** Formats a timestamp in Docker's human-readable form: {@code 2026-11-23 02:07:10.5 +0000 utc}. */
    public static String formatUtc(Timestamp time) {
        String text = of(time);
        return text.substring(0, text.length() - 1).replace('T', ' ') + " +0000 utc";
    }

    /** Formats a timestamp as Go does in JSON: in UTC, with only as many decimal places as needed. */
    public static String of(Timestamp time) {
        String seconds = Instant.ofEpochSecond(time.getSeconds()).toString();
        if (time.getNanos() == 0) {
            return seconds;
        }
        String nanos = Integer.toString(1_000_000_000 + time.getNanos());
        int end = nanos.length();
        while (nanos.charAt(end - 1) == '0') {
            end--;
        }
        return seconds.substring(0, seconds.length() - 1) + "." + nanos.substring(1, end) + "Z";
    }
}

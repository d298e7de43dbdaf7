package dev.mure.cli.command.top;

import dev.mure.cli.command.top.StyledLine.Style;
import dev.mure.features.ProtoTime;
import dev.mure.node.template.GoDuration;
import dev.mure.spec.ReleaseText;
import dev.mure.v1.ClusterSummary;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.Group;
import dev.mure.v1.NodeState;
import dev.mure.v1.NodeSummary;
import dev.mure.v1.ResourceAmounts;
import dev.mure.v1.RolloutState;
import dev.mure.v1.RolloutSummary;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.UnmeasuredNode;
import dev.mure.v1.Usage;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/** Formats the sentences and numbers of {@code mure top}, as in the web UI. */
final class TopText {

    private static final int MEMORY_COLUMNS = 9;
    private static final int CPU_COLUMNS = 7;
    static final StyledLine USAGE_HEADING = columns("MEMORY", "CPU", Style.DIM);

    /** A hash in a tag. The group is its abbreviation, as Git has it for a commit. */
    private static final Pattern HASH = Pattern.compile("([0-9a-f]{7})[0-9a-f]{25,}");

    private static final double NANOS = 1e9;
    private static final double MIB = 1 << 20;
    private static final double GIB = 1 << 30;

    private TopText() {}

    /** Returns the headline, for example {@code 4 things are broken, 3 wait for you.} */
    static String heading(ClusterSummary cluster, long stopped) {
        int waiting = cluster.getWaiting();
        String waits = waiting == 1 ? " is waiting for you." : " are waiting for you.";
        if (cluster.getBroken() > 0) {
            return count(cluster.getBroken(), "thing") + (cluster.getBroken() == 1 ? " is broken" : " are broken")
                    + (waiting == 0 ? "." : ", " + waiting + waits);
        }
        if (waiting > 0) {
            return count(waiting, "thing") + waits;
        }
        if (cluster.getRollingOut() > 0) {
            return count(cluster.getRollingOut(), "service") + verb(cluster.getRollingOut())
                    + " rolling out; no action needed.";
        }
        if (stopped > 0) {
            long running = cluster.getServices() - stopped;
            return running > 0
                    ? count(running, "service") + verb(running) + " running, " + stopped + verb(stopped) + " stopped."
                    : count(stopped, "service") + verb(stopped) + " stopped.";
        }
        return switch (cluster.getServices()) {
            case 0 -> "No services yet.";
            case 1 -> "1 service is running.";
            default -> "All " + cluster.getServices() + " services are running.";
        };
    }

    private static String verb(long count) {
        return count == 1 ? " is" : " are";
    }

    /** Summarizes the tasks, for example {@code 36 of 42 tasks run, on 2 of 4 nodes.} */
    static String tasks(ClusterSummary cluster) {
        return cluster.getRunningTasks() + " of " + count(cluster.getDesiredTasks(), "task")
                + " running, on " + cluster.getNodesWithTasks() + " of "
                + count(cluster.getNodes(), "node") + '.';
    }

    /**
     * Summarizes resource usage, for example {@code In use: 212 MiB, 0.30 CPU, without w4 (it is down).} Empty if there
     * is no data.
     */
    static String usageSummary(GetUsageResponse usage) {
        List<UnmeasuredNode> missing = usage.getUnmeasuredList();
        String without = missing.isEmpty()
                ? ""
                : missing.getFirst().getNodeName() + " (" + missing.getFirst().getReason() + ')'
                        + (missing.size() == 1 ? "" : " and " + count(missing.size() - 1, "more node"));
        if (usage.getTotal().getTasks() == 0) {
            return without.isEmpty() ? "" : "Not measured: " + without + '.';
        }
        return "In use: " + memory(usage.getTotal().getMemoryBytes()) + ", " + cpu(usage.getTotal().getNanoCpus())
                + " CPU" + (without.isEmpty() ? "" : ", excluding " + without) + '.';
    }

    /** Returns the columns below {@link #USAGE_HEADING}. Unmeasured values are blank, not 0. */
    static StyledLine columns(Optional<Usage> usage) {
        return columns(usage.map(measured -> memory(measured.getMemoryBytes())).orElse(""),
                usage.map(measured -> cpu(measured.getNanoCpus())).orElse(""), Style.PLAIN);
    }

    private static StyledLine columns(String memory, String cpu, Style style) {
        return StyledLine.of(memory, style).alignRight(MEMORY_COLUMNS)
                .plus(StyledLine.of(cpu, style).alignRight(CPU_COLUMNS));
    }

    /** Summarizes a node's reservations, for example {@code 8.6 of 24 GiB, 1.1 of 2 CPU}. */
    static String reservations(NodeSummary node) {
        ResourceAmounts reserved = node.getReserved();
        ResourceAmounts capacity = node.getCapacity();
        return formatRounded(reserved.getMemoryBytes() / GIB) + " of " + formatRounded(capacity.getMemoryBytes() / GIB)
                + " GiB, "
                + formatRounded(reserved.getNanoCpus() / NANOS) + " of " + formatRounded(capacity.getNanoCpus() / NANOS)
                + " CPU";
    }

    static String state(NodeSummary node) {
        if (node.getState() == NodeState.NODE_STATE_DOWN) {
            return "down";
        }
        return switch (node.getAvailability()) {
            case DRAIN -> "drained";
            case PAUSE -> "paused";
            case ACTIVE, AVAILABILITY_UNSPECIFIED, UNRECOGNIZED ->
                    node.getState() == NodeState.NODE_STATE_READY ? "ready" : "unknown";
        };
    }

    /**
     * Returns running and desired slots, such as {@code 3/4}; for a job, completed slots instead of running ones. A job
     * that waits for its next run lacks nothing, so it has no count.
     */
    static String replicaCount(ServiceSummary service) {
        if (!service.getNextRun().isEmpty()) {
            return "idle";
        }
        return (service.getJob() ? service.getCells().getCompleted() : service.getRunning()) + "/"
                + service.getDesired();
    }

    /** Returns the name without its stack's prefix. */
    static String nameInStack(ServiceSummary service) {
        String prefix = service.getStack() + '_';
        String name = service.getName();
        return !service.getStack().isEmpty() && name.startsWith(prefix) && !name.equals(prefix)
                ? name.substring(prefix.length())
                : name;
    }

    /** Returns the image without registry and path, with short hashes, and with a digest only if pushed or untagged. */
    static String shortImage(ServiceSummary service) {
        String image = service.getImage();
        String name = HASH.matcher(image.replaceFirst("@.*", "").replaceFirst(".*/", "")).replaceAll("$1");
        if (!service.getPushedImage().isEmpty()) {
            return name + " " + ReleaseText.shortDigest(service.getPushedImage());
        }
        return image.contains("@") && !name.contains(":")
                ? name + '@' + ReleaseText.shortDigest(image.substring(image.indexOf('@')))
                : name;
    }

    /** Returns the last part of {@link #shortImage}: the digest, or else the tag, or else the name. */
    static String imageVersion(ServiceSummary service) {
        return shortImage(service).replaceFirst(".*[:@ ]", "");
    }

    /** Summarizes a rollout, for example {@code 6 of 12 slots run web:1.10.0, about 2 min left}. */
    static String progress(ServiceSummary service) {
        RolloutSummary rollout = service.getRollout();
        boolean rollingBack = rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                || rollout.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_PAUSED;
        return (rollingBack ? "rolling back: " : "") + rollout.getDone() + " of " + count(rollout.getSlots(), "slot")
                + " run "
                + shortImage(service)
                + (rollout.getSharePercent() > 0
                        ? ", which gets " + rollout.getSharePercent() + " % of the requests"
                        : "")
                + (rollout.hasEstimate() ? ", " + formatEstimate(rollout.getEstimate().getSeconds()) + " left" : "");
    }

    /** Returns the reasons why a rollout is waiting, with countdowns from the given state clock. */
    static List<String> waitReasons(RolloutSummary rollout, long clockMillis) {
        return rollout.getWaitsList().stream().map(wait -> {
            long seconds = Math.ceilDiv(wait.getUntilClockMillis() - clockMillis, 1_000);
            return wait.getWords()
                    + (seconds > 0
                            ? ": " + GoDuration.format(Duration.ofSeconds(seconds)) + " left" + wait.getSuffix()
                            : "");
        }).toList();
    }

    static Style style(Group group) {
        return switch (group) {
            case GROUP_BROKEN -> Style.ERROR;
            case GROUP_WAITS -> Style.WARNING;
            case GROUP_ROLLING_OUT, GROUP_RUNS, GROUP_UNSPECIFIED, UNRECOGNIZED -> Style.OK;
        };
    }

    static String count(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }

    static String percent(long part, long total) {
        double percent = 100.0 * part / Math.max(1, total);
        return percent > 0 && percent < 0.1 ? "<0.1%" : formatRounded(percent) + '%';
    }

    static String latency(com.google.protobuf.Duration latency) {
        double seconds = ProtoTime.toNanos(latency) / NANOS;
        return seconds < 1 ? formatRounded(seconds * 1_000) + " ms" : formatRounded(seconds) + " s";
    }

    /** Formats an estimate coarsely, so that it implies no false precision. */
    private static String formatEstimate(long seconds) {
        if (seconds < 90) {
            return "about " + Math.max(5, Math.round(seconds / 5.0) * 5) + " s";
        }
        long minutes = Math.round(seconds / 60.0);
        return "about " + (minutes < 90 ? minutes + " min" : Math.round(minutes / 60.0) + " h");
    }

    private static String memory(long bytes) {
        return bytes < 1_000 * MIB ? formatRounded(bytes / MIB) + " MiB" : formatRounded(bytes / GIB) + " GiB";
    }

    private static String cpu(long nanoCpus) {
        return String.format(Locale.ROOT, "%.2f", nanoCpus / NANOS);
    }

    /** Rounds to one decimal below ten, otherwise to a whole number. */
    private static String formatRounded(double value) {
        return BigDecimal.valueOf(value).setScale(value < 10 ? 1 : 0, RoundingMode.HALF_UP).stripTrailingZeros()
                .toPlainString();
    }
}

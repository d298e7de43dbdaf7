package dev.mure.cli.command.node;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.Wait;
import dev.mure.cli.progress.WaitProgress;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.Explanation;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import dev.mure.v1.Node;
import dev.mure.v1.NodeView;
import dev.mure.v1.TaskState;
import dev.mure.v1.TaskView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Waits until a drained node has no tasks left and their replacements run, and reports why the drain is blocked. */
final class DrainFollower {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    /** Minimum time without progress before the reasons are shown, because moving a task always takes some time. */
    private static final Duration EXPLAIN_AFTER = Duration.ofSeconds(3);
    /** Same as the time for which a new service may make no progress. */
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(10);
    private static final String DRAIN_CAUSE = "node-draining";
    /** Reported while the drain waits for a task that is within its grace period, which counts as progress. */
    private static final String SLOW_STOP_CAUSE = "slow-stop";

    private final Invocation invocation;
    private final String name;
    private final String id;
    /** The highest number of tasks seen on the node. */
    private int total;
    private final WaitProgress screen;

    /**
     * Creates a follower for a node that is being drained.
     *
     * @param name the node name as the user typed it
     * @param total the number of tasks before the drain
     */
    DrainFollower(Invocation invocation, String name, String id, int total) {
        this.invocation = invocation;
        this.name = name;
        this.id = id;
        this.total = total;
        this.screen = new WaitProgress(invocation.environment(), invocation.flags().isSet("--quiet"));
    }

    /**
     * Returns when the node has no tasks left, and their replacements run.
     *
     * @throws CommandException if the drain makes no progress for too long, or the node's availability is changed
     */
    void awaitEmpty() {
        ExitCode _ = DetachNotice.follow(invocation.environment(), "mure node ps " + name, this::watch);
    }

    private ExitCode watch() {
        Replacements replacements = new Replacements(invocation);
        int lastRemaining = -1;
        int lastStarting = 0;
        long lastChangeNanos = now();
        long lastProgressNanos = lastChangeNanos;
        while (true) {
            requireDrained();
            List<TaskView> tasks = listTasks(invocation, id);
            replacements.observe(tasks);
            int remaining = countLive(tasks);
            List<String> starting = remaining == 0 ? replacements.findStarting() : List.of();
            total = Math.max(total, remaining);
            if (remaining != lastRemaining || starting.size() != lastStarting) {
                lastStarting = starting.size();
                lastRemaining = remaining;
                lastChangeNanos = now();
                lastProgressNanos = lastChangeNanos;
            }
            List<Wait> reasons = new ArrayList<>(starting.stream().map(Wait::of).toList());
            if (remaining > 0 && now() - lastChangeNanos >= EXPLAIN_AFTER.toNanos()) {
                for (Explanation explanation : explain()) {
                    if (explanation.getCause().equals(DRAIN_CAUSE)) {
                        reasons.addAll(Wait.ofDetails(explanation));
                    } else if (explanation.getCause().equals(SLOW_STOP_CAUSE)) {
                        reasons.addAll(Wait.ofDetails(explanation));
                        lastProgressNanos = now();
                    }
                }
            }
            // The count is complete only when the command returns.
            int left = starting.isEmpty() ? total - remaining : Math.max(0, total - 1);
            show("overall progress: " + left + " out of " + total + " tasks have left", reasons);
            if (remaining == 0 && starting.isEmpty()) {
                return ExitCode.OK;
            }
            if (now() - lastProgressNanos > PROGRESS_TIMEOUT.toNanos()) {
                throw timedOut(remaining, starting);
            }
            invocation.environment().time().sleep(POLL_INTERVAL);
        }
    }

    private CommandException timedOut(int remaining, List<String> starting) {
        String stalled = "without progress for " + GoDuration.format(PROGRESS_TIMEOUT);
        return new CommandException(ExitCode.TIMED_OUT, remaining == 0
                ? "node " + name + " is empty, but its replacements are " + stalled + ": " + starting.getFirst()
                        + "; see 'mure explain'"
                : "node " + name + " is not empty: " + remaining + (remaining == 1 ? " task is" : " tasks are")
                        + " still there, " + stalled + "; see 'mure explain " + name + "'");
    }

    private long now() {
        return invocation.environment().time().nanoTime();
    }

    private void requireDrained() {
        for (NodeView view : invocation.client()
                .poll(ListNodesRequest.newBuilder().addIds(id).build(), ListNodesResponse.getDefaultInstance())
                .getNodesList()) {
            if (view.getNode().getId().equals(id) && view.getNode().getAvailability() != Node.Availability.DRAIN) {
                throw new CommandException(ExitCode.FAILURE,
                        "node " + name + " is no longer drained: its availability was changed in the meantime");
            }
        }
    }

    /** Counts the non-terminal tasks of a node. Lost tasks on a node that is down are not waited for. */
    static int countTasks(Invocation invocation, String node) {
        return countLive(listTasks(invocation, node));
    }

    private static List<TaskView> listTasks(Invocation invocation, String node) {
        ListTasksRequest request = ListTasksRequest.newBuilder().addNodes(node).build();
        return invocation.client().poll(request, ListTasksResponse.getDefaultInstance()).getTasksList();
    }

    private static int countLive(List<TaskView> views) {
        int tasks = 0;
        for (TaskView task : views) {
            boolean terminated = task.getTask().getStatus().getState().getNumber() > TaskState.TASK_STATE_RUNNING_VALUE;
            tasks += terminated || task.getLost() ? 0 : 1;
        }
        return tasks;
    }

    private List<Explanation> explain() {
        ExplainRequest request = ExplainRequest.newBuilder().addSubjects(id).setSkipMeasuring(true).build();
        return invocation.client().poll(request, ExplainResponse.getDefaultInstance()).getExplanationsList();
    }

    private void show(String progress, List<Wait> reasons) {
        List<Wait> lines = new ArrayList<>();
        lines.add(Wait.of(progress));
        reasons.forEach(reason -> lines.add(reason.prefixed("waiting: ")));
        screen.show(lines);
    }
}

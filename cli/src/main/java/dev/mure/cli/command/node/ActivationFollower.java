package dev.mure.cli.command.node;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.cli.progress.Wait;
import dev.mure.cli.progress.WaitProgress;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.GetNodeReadinessRequest;
import dev.mure.v1.GetNodeReadinessResponse;
import dev.mure.v1.GetNodeReadinessResponse.Awaited;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Activates a node, and waits until it is back in service. Both steps outlast the absence of the managers, because the
 * command's own manager may be on the machine that is rebooting.
 */
final class ActivationFollower {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(10);
    private static final int MAX_REASONS = 8;

    private final Invocation invocation;
    private final String name;
    private final TimeSource time;
    private final WaitProgress progress;
    private long lastProgressNanos;

    /** @param name the node name as the user typed it */
    ActivationFollower(Invocation invocation, String name) {
        this.invocation = invocation;
        this.name = name;
        this.time = invocation.environment().time();
        this.progress = new WaitProgress(invocation.environment(), invocation.flags().isSet("--quiet"));
        this.lastProgressNanos = time.nanoTime();
    }

    /** Retries the update, which its request id makes idempotent, until a leader responds. */
    UpdateNodeResponse activate(UpdateNodeRequest request) {
        ExitCode exitCode = ExitCode.UNREACHABLE;
        while (true) {
            try {
                return invocation.client().call(request, UpdateNodeResponse.getDefaultInstance());
            } catch (CommandException e) {
                requireOutage(e);
                if (e.exitCode() == ExitCode.OUTCOME_UNKNOWN) {
                    exitCode = ExitCode.OUTCOME_UNKNOWN;
                }
                if (isOverdue()) {
                    throw new CommandException(exitCode, e.getMessage());
                }
                progress.show(List.of(Wait.of("waiting: " + e.getMessage())));
                time.sleep(POLL_INTERVAL);
            }
        }
    }

    /** Returns when the node's agent, its manager and the tasks that waited for it are back. */
    void awaitReady(UpdateNodeResponse activation) {
        GetNodeReadinessRequest request = GetNodeReadinessRequest.newBuilder().setNode(activation.getId())
                .setMinIndex(activation.getIndex()).build();
        ExitCode _ = DetachNotice.follow(invocation.environment(), "mure explain " + name, () -> watch(request));
    }

    private ExitCode watch(GetNodeReadinessRequest request) {
        Set<String> seen = new HashSet<>();
        Set<String> returned = new HashSet<>();
        while (true) {
            List<String> reasons = new ArrayList<>();
            try {
                Set<String> back = new HashSet<>(seen);
                for (Awaited awaited : poll(request)) {
                    seen.add(awaited.getName());
                    back.remove(awaited.getName());
                    reasons.add(awaited.getName() + ": " + awaited.getReason());
                }
                // Only the first return of each part counts, or one that flaps would extend the wait forever.
                if (returned.addAll(back)) {
                    lastProgressNanos = time.nanoTime();
                }
            } catch (CommandException e) {
                requireOutage(e);
                reasons.add(e instanceof ControlApiException
                        ? e.getMessage()
                        : "no manager is available at " + invocation.client().addresses());
            }
            if (reasons.isEmpty()) {
                progress.show(List.of(Wait.of(name + " is back in service")));
                return ExitCode.OK;
            }
            progress.show(reasons.stream().limit(MAX_REASONS)
                    .map(reason -> Wait.of("waiting: " + reason)).toList());
            if (isOverdue()) {
                throw new CommandException(ExitCode.TIMED_OUT, "node " + name + " is not back, without progress for "
                        + GoDuration.format(PROGRESS_TIMEOUT) + ": " + reasons.getFirst() + "; see 'mure explain'");
            }
            time.sleep(POLL_INTERVAL);
        }
    }

    private List<Awaited> poll(GetNodeReadinessRequest request) {
        return invocation.client().call(request, GetNodeReadinessResponse.getDefaultInstance()).getAwaitedList();
    }

    private static void requireOutage(CommandException failure) {
        if (failure.exitCode() != ExitCode.UNREACHABLE && failure.exitCode() != ExitCode.OUTCOME_UNKNOWN) {
            throw failure;
        }
    }

    private boolean isOverdue() {
        return time.nanoTime() - lastProgressNanos > PROGRESS_TIMEOUT.toNanos();
    }
}

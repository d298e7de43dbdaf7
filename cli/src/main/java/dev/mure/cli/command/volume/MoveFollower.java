package dev.mure.cli.command.volume;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.BrokenPipeException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.InterruptHooks;
import dev.mure.cli.progress.RedrawnLines;
import dev.mure.docker.text.ByteSize;
import dev.mure.v1.GetVolumeMoveRequest;
import dev.mure.v1.GetVolumeMoveResponse;
import dev.mure.v1.TransferProgress;
import dev.mure.v1.VolumeMove;
import dev.mure.v1.VolumeMoveView;
import java.time.Duration;
import java.util.List;

/** Shows the progress of a move or restore until it has ended and its tasks run again. */
public final class MoveFollower {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    private final Invocation invocation;
    private final boolean terminal;
    private final RedrawnLines screen;
    private String shownActivity = "";

    public MoveFollower(Invocation invocation) {
        this.invocation = invocation;
        this.terminal = invocation.environment().screen().isTerminal();
        this.screen = new RedrawnLines(invocation.out(), terminal ? invocation.environment().screen().columns() : 0);
    }

    /**
     * Follows a move to its end, and prints the outcome.
     *
     * @throws CommandException if the move is cancelled, or its tasks do not start
     */
    public void follow(String volume, String moveId) {
        // Repeating a restore that has ended meanwhile would restore again, so that is not advised.
        try (InterruptHooks.Registration _ = invocation.environment().interrupts().register(() -> invocation.out()
                .append("\nOperation continuing in background.\nUse 'mure volume ls' to check progress, or 'mure volume cancel "
                        + volume + "' to cancel it.\n")
                .flush())) {
            await(moveId);
        }
    }

    /** Like {@link #follow}, for a caller that has its own message for Ctrl-C. */
    void await(String moveId) {
        invocation.out().flush();
        try {
            printOutcome(awaitTasks(awaitEnd(moveId)));
        } catch (BrokenPipeException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                    "the output pipe was closed: the operation continues in background, use 'mure volume ls' to check progress");
        } catch (ControlApiException e) {
            throw new CommandException(ExitCode.OUTCOME_UNKNOWN,
                    e.getMessage()
                            + "; the operation may continue in background, use 'mure volume ls' to check progress");
        }
    }

    private VolumeMoveView awaitEnd(String moveId) {
        while (true) {
            GetVolumeMoveResponse response = get(moveId);
            VolumeMove move = response.getMove().getMove();
            if (move.getPhase() == VolumeMove.Phase.COMPLETED) {
                return response.getMove();
            }
            if (move.getPhase() == VolumeMove.Phase.CANCELLED) {
                throw new CommandException(ExitCode.FAILURE, "the " + (move.hasRestore() ? "restore" : "move") + " of "
                        + names(move) + " was cancelled: " + move.getMessage());
            }
            show(names(move) + ": " + response.getMove().getActivity(), describe(response.getProgress()));
            invocation.environment().time().sleep(POLL_INTERVAL);
        }
    }

    private VolumeMoveView awaitTasks(VolumeMoveView completed) {
        long startNanos = invocation.environment().time().nanoTime();
        VolumeMoveView view = completed;
        while (view.getStartingCount() > 0) {
            String starting = String.join("; ", view.getStartingList());
            if (view.getStartFailed()
                    || invocation.environment().time().nanoTime() - startNanos > START_TIMEOUT.toNanos()) {
                printOutcome(view);
                throw new CommandException(ExitCode.TIMED_OUT, "not running yet: " + starting + "; see 'mure explain'");
            }
            show(names(view.getMove()) + ": starting " + starting, "");
            invocation.environment().time().sleep(POLL_INTERVAL);
            view = get(view.getId()).getMove();
        }
        return view;
    }

    private GetVolumeMoveResponse get(String moveId) {
        return invocation.client().poll(GetVolumeMoveRequest.newBuilder().setMoveId(moveId).build(),
                GetVolumeMoveResponse.getDefaultInstance());
    }

    private static String describe(TransferProgress progress) {
        if (progress.getDoneBytes() == 0) {
            return "";
        }
        return ": " + ByteSize.format(progress.getDoneBytes())
                + (progress.getTotalBytes() == 0 ? "" : " of " + ByteSize.format(progress.getTotalBytes()));
    }

    /** Without a terminal, prints one line for each activity. */
    private void show(String activity, String progress) {
        if (terminal) {
            screen.show(List.of(activity + progress));
        } else if (!activity.equals(shownActivity)) {
            invocation.out().append(activity).append('\n').flush();
        }
        shownActivity = activity;
    }

    private void printOutcome(VolumeMoveView view) {
        VolumeMove move = view.getMove();
        screen.show(List.of());
        invocation.out().append(
                names(move) + (move.hasRestore() ? ": restored on " : ": moved to ") + view.getTargetName() + '\n');
        if (view.getLeftOutdated()) {
            invocation.out()
                    .append("The old copy stays on " + view.getSourceName()
                            + " until you run 'mure volume rm --outdated "
                            + String.join(" ", move.getVolumesList()) + "'.\n");
        }
        for (String setAside : move.getSetAsideList()) {
            invocation.out().append(
                    "The data that " + view.getTargetName() + " had before is now in volume " + setAside + ".\n");
        }
    }

    static String names(VolumeMove move) {
        return String.join(", ", move.getVolumesList());
    }
}

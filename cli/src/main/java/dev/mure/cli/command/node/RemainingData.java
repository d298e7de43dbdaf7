package dev.mure.cli.command.node;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.Wait;
import dev.mure.cli.progress.WaitProgress;
import dev.mure.client.transport.Code;
import dev.mure.v1.ListSoleCopiesRequest;
import dev.mure.v1.ListSoleCopiesResponse;
import dev.mure.v1.MoveBackupsRequest;
import dev.mure.v1.MoveBackupsResponse;
import dev.mure.v1.SoleCopy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Handles what {@code --move-volumes} leaves after the volumes: moves backups, awaits images, and reports the rest. */
final class RemainingData {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(500);
    /** The managers end a move of backups that hangs, but they keep trying to copy an image. */
    private static final Duration IMAGE_TIMEOUT = Duration.ofMinutes(10);

    private final Invocation invocation;
    private final String node;
    private final Set<String> printedWarnings = new HashSet<>();

    RemainingData(Invocation invocation, String node) {
        this.invocation = invocation;
        this.node = node;
    }

    /** Returns true if anything would move. */
    boolean printPlan() {
        List<SoleCopy> copies = list();
        List<SoleCopy> staying = new ArrayList<>();
        for (SoleCopy copy : copies) {
            if (!copy.getMovable()) {
                staying.add(copy);
            } else if (copy.getKind() != SoleCopy.Kind.VOLUME) {
                invocation.out().append(copy.getDescription()).append(": would move to another node\n");
            }
        }
        warn("would still be", staying);
        return staying.size() < copies.size();
    }

    /** Starts moving the backups off the drained node. If that is refused, they are among the data that stays. */
    void startMoving() {
        try {
            warnOnce(invocation.client().call(
                    MoveBackupsRequest.newBuilder().setRequest(invocation.newRequestId(0)).setNode(node).build(),
                    MoveBackupsResponse.getDefaultInstance()).getWarningsList());
        } catch (ControlApiException e) {
            if (e.code() != Code.FAILED_PRECONDITION) {
                throw e;
            }
            invocation.warn(List.of("cannot move backups off " + node + ": " + e.getMessage()));
        }
    }

    /** With {@code --wait}, fails if data stays for which {@code swarm leave} would be refused. */
    void awaitMoved() {
        List<SoleCopy> staying = DetachNotice.follow(invocation.environment(), "mure explain " + node, this::watch);
        warn("is still", staying);
        if (invocation.flags().isSet("--wait") && staying.stream().anyMatch(SoleCopy::getIrreplaceable)) {
            throw new CommandException(ExitCode.FAILURE, node + " is drained, but still has the only copy of data or"
                    + " backups: save them, or give them up with 'mure swarm leave --discard-data' on " + node);
        }
    }

    /** Returns the data that stays. */
    private List<SoleCopy> watch() {
        WaitProgress progress = new WaitProgress(invocation.environment(), invocation.flags().isSet("--quiet"));
        List<SoleCopy> lastMoving = List.of();
        long lastChangeNanos = 0;
        while (true) {
            List<SoleCopy> copies = list();
            List<SoleCopy> moving = copies.stream().filter(SoleCopy::getMoving).toList();
            progress.show(moving.stream().map(copy -> Wait.of("moving " + describe(copy))).toList());
            long now = invocation.environment().time().nanoTime();
            if (!moving.equals(lastMoving)) {
                lastMoving = moving;
                lastChangeNanos = now;
            }
            if (moving.isEmpty() || (now - lastChangeNanos > IMAGE_TIMEOUT.toNanos()
                    && moving.stream().allMatch(copy -> copy.getKind() == SoleCopy.Kind.IMAGE))) {
                return copies;
            }
            invocation.environment().time().sleep(POLL_INTERVAL);
        }
    }

    private List<SoleCopy> list() {
        ListSoleCopiesResponse response = invocation.client().poll(
                ListSoleCopiesRequest.newBuilder().setNode(node).build(), ListSoleCopiesResponse.getDefaultInstance());
        warnOnce(response.getWarningsList());
        return response.getCopiesList();
    }

    private void warnOnce(List<String> warnings) {
        invocation.warn(warnings.stream().filter(printedWarnings::add).toList());
    }

    private void warn(String verb, List<SoleCopy> copies) {
        invocation.warn(copies.stream().map(copy -> node + ' ' + verb + " needed for " + describe(copy)).toList());
    }

    private static String describe(SoleCopy copy) {
        return copy.getDescription() + (copy.getHint().isEmpty() ? "" : ": " + copy.getHint());
    }
}

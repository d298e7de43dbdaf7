package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.following.Background;
import dev.mure.cli.format.FailureReport;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.RedrawnLines;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Shows how a stack is changed, service by service, until that is over. */
final class FollowedStack {
    private static final Duration LOOK = Duration.ofMillis(300);

    private final Invocation invocation;
    private final String name;
    private final boolean terminal;
    private final RedrawnLines screen;
    private List<String> shown = List.of();

    FollowedStack(Invocation invocation, String name) {
        this.invocation = invocation;
        this.name = name;
        this.terminal = invocation.environment().screen().isTerminal();
        this.screen = new RedrawnLines(invocation.out(), terminal ? invocation.environment().screen().columns() : 0);
    }

    static FlagSpecs declare(FlagSpecs specs) {
        return specs.flag("-d", "--detach", "Don't wait until it is done.")
                .flag("-q", "--quiet", "Wait without showing how it goes.");
    }

    /** After a deployment. */
    ExitCode deployed() {
        return follow(false);
    }

    /** After a rollback. */
    ExitCode takenBack() {
        return follow(true);
    }

    private ExitCode follow(boolean back) {
        return invocation.flags().isSet("--detach")
                ? ExitCode.OK
                : Background.show(invocation.environment(), "mure stack ls", () -> watch(back));
    }

    private ExitCode watch(boolean back) {
        while (true) {
            StackView stack = invocation.client()
                    .call(ListStacksRequest.newBuilder().addNames(name).build(),
                            ListStacksResponse.getDefaultInstance())
                    .getStacks(0);
            show(stack);
            switch (stack.getState()) {
                case ROLLOUT_STATE_COMPLETED, ROLLOUT_STATE_UNSPECIFIED, UNRECOGNIZED -> {
                    return ExitCode.OK;
                }
                case ROLLOUT_STATE_ROLLBACK_COMPLETED -> {
                    return back ? ExitCode.OK : report(stack, ExitCode.ROLLED_BACK);
                }
                case ROLLOUT_STATE_ROLLBACK_PAUSED -> {
                    return report(stack, ExitCode.ROLLBACK_FAILED);
                }
                case ROLLOUT_STATE_UPDATING, ROLLOUT_STATE_PAUSED, ROLLOUT_STATE_ROLLBACK_STARTED ->
                        invocation.environment().time().pause(LOOK);
            }
        }
    }

    private ExitCode report(StackView stack, ExitCode exitCode) {
        invocation.out().flush();
        List<String> failure = FailureReport.of(stack.getFailedService(), stack.getFailure());
        invocation.err().append("mure: stack ").append(name).append(exitCode.equals(ExitCode.ROLLED_BACK)
                ? " was taken back: "
                : " stopped on the way back: ").append(stack.getMessage()).append('\n');
        for (String line : failure.subList(Math.min(1, failure.size()), failure.size())) {
            invocation.err().append(line).append('\n');
        }
        return exitCode;
    }

    private void show(StackView stack) {
        if (invocation.flags().isSet("--quiet")) {
            return;
        }
        List<String> lines = new ArrayList<>();
        int width = 0;
        for (StackServiceView service : stack.getServicesList()) {
            width = Math.max(width, service.getName().length());
        }
        for (StackServiceView service : stack.getServicesList()) {
            lines.add(service.getName() + ": " + " ".repeat(terminal ? width - service.getName().length() : 0)
                    + StackWords.of(service));
        }
        String state = StackWords.state(stack);
        if (!state.isEmpty() && !state.equals("updating")) {
            lines.add(state);
        }
        if (terminal) {
            screen.show(lines);
            return;
        }
        for (String line : lines) {
            if (!shown.contains(line)) {
                invocation.out().append(line).append('\n');
            }
        }
        invocation.out().flush();
        shown = lines;
    }
}

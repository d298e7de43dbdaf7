package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.format.FailureReport;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.process.TimeSource;
import dev.mure.cli.progress.RedrawnLines;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** Shows the progress of a stack deployment or rollback, per service, until it ends. */
final class StackFollower {
    private static final Duration LOOK = Duration.ofMillis(300);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Pattern TIME = Pattern.compile("\\b([0-9.]+(h|ms|m|s))+\\b");

    private final Invocation invocation;
    private final String name;
    private final boolean terminal;
    private final RedrawnLines screen;
    private final Set<String> warned = new HashSet<>();
    private List<String> shown = List.of();

    StackFollower(Invocation invocation, String name) {
        this.invocation = invocation;
        this.name = name;
        this.terminal = invocation.environment().screen().isTerminal();
        this.screen = new RedrawnLines(invocation.out(), terminal ? invocation.environment().screen().columns() : 0);
    }

    static FlagSpecs declare(FlagSpecs specs) {
        return specs.flag("-d", "--detach", "Don't wait until it is done.")
                .flag("-q", "--quiet", "Wait without showing how it goes.");
    }

    /**
     * Follows a deployment.
     *
     * @param warnings the warnings that have already been printed
     */
    ExitCode deployed(long rolloutIndex, List<String> warnings) {
        warned.addAll(warnings);
        return follow(rolloutIndex, false);
    }

    ExitCode takenBack(long rolloutIndex) {
        return follow(rolloutIndex, true);
    }

    private ExitCode follow(long rolloutIndex, boolean back) {
        return invocation.flags().isSet("--detach")
                ? ExitCode.OK
                : DetachNotice.show(invocation.environment(), "mure stack ls", () -> {
                    StackView stack = watch(rolloutIndex);
                    ExitCode exitCode = end(stack, back);
                    invocation.out().flush();
                    invocation.warn(unprinted(stack));
                    return exitCode;
                });
    }

    /** Prints each warning once, even with {@code --quiet}. */
    private void warn(StackView stack) {
        List<String> news = unprinted(stack);
        if (!news.isEmpty()) {
            if (terminal) {
                // Clear the progress; it is redrawn below the warnings.
                screen.show(List.of());
            }
            invocation.out().flush();
            invocation.warn(news);
            invocation.err().flush();
        }
    }

    private List<String> unprinted(StackView stack) {
        return stack.getWarningsList().stream().filter(warned::add).toList();
    }

    private StackView watch(long rolloutIndex) {
        while (true) {
            StackView stack = look();
            if (stack.getRolloutIndex() != rolloutIndex) {
                throw new CommandException(ExitCode.FAILURE, "stack " + name + " was changed again meanwhile by "
                        + stack.getAuthor() + ": 'mure stack ls' shows what becomes of it");
            }
            show(stack);
            if (stack.getState() != RolloutState.ROLLOUT_STATE_UPDATING
                    && stack.getState() != RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
                return stack;
            }
            warn(stack);
            invocation.environment().time().pause(LOOK);
        }
    }

    /**
     * Fetches the stack, retrying while the managers are unreachable. A timeout is reported as lost contact, because
     * "nothing was changed" is no longer true.
     */
    private StackView look() {
        TimeSource time = invocation.environment().time();
        long since = time.nanoTime();
        while (true) {
            try {
                return invocation.client()
                        .call(ListStacksRequest.newBuilder().addNames(name).build(),
                                ListStacksResponse.getDefaultInstance())
                        .getStacks(0);
            } catch (CommandException e) {
                if (!e.exitCode().equals(ExitCode.UNREACHABLE)) {
                    throw e;
                }
                if (time.nanoTime() - since > TIMEOUT.toNanos()) {
                    throw invocation.client().lostContact(String.valueOf(e.getMessage()));
                }
                time.pause(LOOK);
            }
        }
    }

    private ExitCode end(StackView stack, boolean back) {
        return switch (stack.getState()) {
            case ROLLOUT_STATE_PAUSED -> report(stack,
                    "waits for " + stack.getMessage() + "; it goes on after 'mure rollout promote "
                            + stack.getMessage().split(":", 2)[0] + "', and back with 'mure stack rollback " + name
                            + "'",
                    ExitCode.PAUSED);
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> report(stack, "could not go back whole: " + stack.getMessage()
                    + "; 'mure stack rollback " + name + "' tries again", ExitCode.ROLLBACK_FAILED);
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> back
                    ? done("taken back")
                    : report(stack, "was taken back: " + stack.getMessage(), ExitCode.ROLLED_BACK);
            default -> done("deployed");
        };
    }

    private ExitCode done(String what) {
        if (!invocation.flags().isSet("--quiet")) {
            invocation.out().append("Stack " + name + " is " + what + "\n");
        }
        return ExitCode.OK;
    }

    private ExitCode report(StackView stack, String what, ExitCode exitCode) {
        invocation.out().flush();
        invocation.warn(List.of("stack " + name + " " + what.replace('\n', ' ')));
        FailureReport.of(stack.getFailedService(), stack.getFailure()).stream().skip(1)
                .forEach(line -> invocation.err().append(line).append('\n'));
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
                    + StackText.of(service));
        }
        if (stack.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            lines.addFirst(StackText.state(stack));
        }
        if (terminal) {
            screen.show(lines);
            return;
        }
        // A countdown alone is not a change worth printing.
        List<String> news = lines.stream().map(line -> TIME.matcher(line).replaceAll("")).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (!shown.contains(news.get(i))) {
                invocation.out().append(lines.get(i)).append('\n');
            }
        }
        invocation.out().flush();
        shown = news;
    }
}

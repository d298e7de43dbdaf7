package dev.mure.cli.command.stack;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.follow.DetachNotice;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.format.FailureReport;
import dev.mure.cli.format.VerdictText;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.cli.progress.CrashReport;
import dev.mure.cli.progress.LostTimeText;
import dev.mure.cli.progress.Wait;
import dev.mure.cli.progress.WaitProgress;
import dev.mure.cli.progress.WaitTracker;
import dev.mure.client.transport.Code;
import dev.mure.v1.ListStacksRequest;
import dev.mure.v1.ListStacksResponse;
import dev.mure.v1.RolloutState;
import dev.mure.v1.StackServiceView;
import dev.mure.v1.StackStep;
import dev.mure.v1.StackView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Shows the progress of a stack deployment or rollback, per service, until it ends. */
public final class StackFollower {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(300);

    private final Invocation invocation;
    private final String name;
    private final boolean quiet;
    private final WaitProgress progress;
    private final WaitTracker waits = new WaitTracker();
    private final Set<String> printedWarnings = new HashSet<>();
    private final Set<String> crashedServices = new HashSet<>();

    public StackFollower(Invocation invocation, String name) {
        this.invocation = invocation;
        this.name = name;
        this.quiet = invocation.flags().isSet("--quiet");
        this.progress = new WaitProgress(invocation.environment(), quiet);
    }

    static FlagSpecs declare(FlagSpecs specs) {
        return specs.flag("-d", "--detach", "Do not wait for the stack to converge.")
                .flag("-q", "--quiet", "Print no progress.");
    }

    /**
     * Follows a deployment.
     *
     * @param warnings the warnings that have already been printed
     */
    ExitCode followDeployment(long rolloutIndex, List<String> warnings) {
        printedWarnings.addAll(warnings);
        return follow(rolloutIndex, false);
    }

    ExitCode followRollback(long rolloutIndex, List<String> warnings) {
        printedWarnings.addAll(warnings);
        return follow(rolloutIndex, true);
    }

    /** Returns the stack; empty if there is none, or only Docker's clients have deployed it. */
    public Optional<StackView> find() {
        try {
            return Optional.of(poll()).filter(stack -> stack.getRolloutIndex() > 0);
        } catch (ControlApiException e) {
            if (e.code() == Code.NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Follows a deployment or rollback that another command has started. */
    public ExitCode followLatest(StackView stack) {
        boolean requestedRollback = stack.getFailedService().isEmpty()
                && (stack.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED
                        || stack.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_COMPLETED);
        return follow(stack.getRolloutIndex(), requestedRollback);
    }

    /** Prints the progress once. */
    public void printStatus(StackView stack) {
        String state = StackText.state(stack);
        invocation.out().append("Stack " + name + ": " + (state.isEmpty() ? "deployed" : state) + "\n");
        for (StackServiceView service : stack.getServicesList()) {
            invocation.out().append(service.getName() + ": " + StackText.progress(service, true).line() + "\n");
        }
    }

    private ExitCode follow(long rolloutIndex, boolean isRollback) {
        return invocation.flags().isSet("--detach")
                ? ExitCode.OK
                : DetachNotice.follow(invocation.environment(), "mure rollout watch --stack " + name, () -> {
                    StackView stack = watch(rolloutIndex, isRollback);
                    ExitCode exitCode = reportOutcome(stack, isRollback);
                    invocation.out().flush();
                    invocation.warn(takeNewWarnings(stack));
                    if (exitCode.equals(ExitCode.OK)) {
                        invocation.warn(LostTimeText.of(stack).stream().toList());
                        invocation.warn(
                                stack.getServicesList().stream().filter(service -> !service.getPassedSlots().isEmpty())
                                        .map(service -> service.getPassedSlots() + ": see 'mure explain "
                                                + service.getName() + "'")
                                        .toList());
                    }
                    return exitCode;
                });
    }

    /** Prints each warning once, even with {@code --quiet}. */
    private void warn(StackView stack) {
        List<String> messages = takeNewWarnings(stack);
        if (!messages.isEmpty()) {
            progress.clear();
            invocation.warn(messages);
            invocation.err().flush();
        }
    }

    /** A deployment tolerates crashes for a while, because a service may need one that is not deployed yet. */
    private void printFirstCrashes(StackView stack) {
        for (StackServiceView service : stack.getServicesList()) {
            if (!quiet && service.hasCrashedTask() && crashedServices.add(service.getName())) {
                progress.clear();
                CrashReport.of(service.getCrashedTask()).forEach(line -> invocation.out().append(line).append('\n'));
                invocation.out().append(CrashReport.logHintInStack(service.getName())).append('\n').flush();
            }
        }
    }

    private List<String> takeNewWarnings(StackView stack) {
        List<String> unprinted = stack.getWarningsList().stream().filter(warning -> !printedWarnings.contains(warning))
                .distinct().toList();
        printedWarnings.addAll(unprinted);
        return unprinted;
    }

    private StackView watch(long rolloutIndex, boolean isRollback) {
        while (true) {
            StackView stack = poll();
            if (stack.getRolloutIndex() != rolloutIndex) {
                throw new CommandException(ExitCode.FAILURE, "stack " + name + " was changed concurrently by "
                        + stack.getAuthor() + ": 'mure stack ls' shows its status");
            }
            show(stack, isRollback);
            if (stack.getState() != RolloutState.ROLLOUT_STATE_UPDATING
                    && stack.getState() != RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
                return stack;
            }
            warn(stack);
            printFirstCrashes(stack);
            invocation.environment().time().sleep(POLL_INTERVAL);
        }
    }

    private StackView poll() {
        return invocation.client()
                .poll(ListStacksRequest.newBuilder().addNames(name).build(), ListStacksResponse.getDefaultInstance())
                .getStacks(0);
    }

    /** A deployment is paused only if all services in progress are. Its message is about the first by name. */
    private static String pausedService(StackView stack) {
        return stack.getServicesList().stream().filter(service -> service.getProgress() == StackStep.Progress.UNDER_WAY)
                .map(StackServiceView::getName).sorted().findFirst().orElse("SERVICE");
    }

    private ExitCode reportOutcome(StackView stack, boolean isRollback) {
        return switch (stack.getState()) {
            case ROLLOUT_STATE_PAUSED -> reportFailure(stack,
                    "waits for " + stack.getMessage() + "; "
                            + (invocation.usesDeployCertificate() ? "ask an admin to " : "")
                            + "continue with 'mure rollout promote "
                            + pausedService(stack) + "', or roll back with 'mure stack rollback " + name
                            + "'",
                    ExitCode.PAUSED);
            case ROLLOUT_STATE_ROLLBACK_PAUSED ->
                    reportFailure(stack, "could not be rolled back completely: " + stack.getMessage()
                            + "; " + (stack.getAdvice().isEmpty()
                                    ? "'mure stack rollback " + name + "' retries"
                                    : stack.getAdvice()),
                            ExitCode.ROLLBACK_FAILED);
            case ROLLOUT_STATE_ROLLBACK_COMPLETED -> isRollback
                    ? reportEnd(stack, "rolled back")
                    : reportFailure(stack, "was rolled back: " + stack.getMessage(), ExitCode.ROLLED_BACK);
            default -> {
                reportVerdicts(stack);
                yield reportEnd(stack, "deployed");
            }
        };
    }

    private ExitCode reportEnd(StackView stack, String outcome) {
        List<String> failures = new ArrayList<>();
        for (StackServiceView service : stack.getServicesList()) {
            if (!service.getFailedRequests().isEmpty()) {
                failures.add(service.getName() + ": " + service.getFailedRequests());
            }
        }
        return failures.isEmpty() ? reportSuccess(stack, outcome) : reportFailedRequests(outcome, failures);
    }

    /** Reports that the stack runs what was requested, but was not seen to serve since it failed. */
    ExitCode reportFailedRequests(String outcome, List<String> failures) {
        invocation.out().flush();
        invocation.warn(List.of("stack " + name + " is " + outcome + ", but fails its requests: "
                + String.join("; ", failures) + "; "
                + (invocation.usesDeployCertificate() ? "ask an admin to run" : "see") + " 'mure explain " + name
                + "'"));
        return ExitCode.FAILURE;
    }

    private void reportVerdicts(StackView stack) {
        for (StackServiceView service : stack.getServicesList()) {
            if (service.hasVerdict() && !quiet) {
                invocation.out()
                        .append(service.getName() + ": verdict: " + VerdictText.of(service.getVerdict())
                                + "\n");
            }
        }
    }

    private ExitCode reportSuccess(StackView stack, String outcome) {
        if (!quiet) {
            stack.getServicesList().stream().filter(StackServiceView::hasDeployed)
                    .forEach(service -> invocation.out().append(StackText.deployed(service)).append('\n'));
            invocation.out().append("Stack " + name + " is " + outcome + "\n");
        }
        return ExitCode.OK;
    }

    private ExitCode reportFailure(StackView stack, String outcome, ExitCode exitCode) {
        invocation.out().flush();
        invocation.warn(List.of("stack " + name + " " + outcome.replace('\n', ' ')));
        FailureReport.of(stack.getFailedService(), stack.getFailure()).stream().skip(1)
                .forEach(line -> invocation.err().append(line).append('\n'));
        if (stack.getFailure().getLastOutputCount() > 0) {
            invocation.err().append(CrashReport.logHintInStack(stack.getFailedService())).append('\n');
        }
        return exitCode;
    }

    /** True for a rollback after which the command reports an error, so that "done" would mislead. */
    private static boolean endsInError(StackView stack, boolean isRollback) {
        return switch (stack.getState()) {
            case ROLLOUT_STATE_ROLLBACK_STARTED, ROLLOUT_STATE_ROLLBACK_COMPLETED -> !isRollback
                    || stack.getServicesList().stream().anyMatch(service -> !service.getFailedRequests().isEmpty()
                            && service.getProgress() == StackStep.Progress.DONE);
            case ROLLOUT_STATE_ROLLBACK_PAUSED -> true;
            default -> false;
        };
    }

    private void show(StackView stack, boolean isRollback) {
        long now = invocation.environment().time().nanoTime();
        waits.observe(stack.getServicesList().stream().map(StackFollower::waitOf).toList(), now);
        boolean terminal = invocation.environment().screen().isTerminal();
        boolean paused = stack.getState() == RolloutState.ROLLOUT_STATE_PAUSED;
        int width = 0;
        for (StackServiceView service : stack.getServicesList()) {
            width = Math.max(width, service.getName().length());
        }
        List<Wait> lines = new ArrayList<>();
        if (stack.getState() == RolloutState.ROLLOUT_STATE_ROLLBACK_STARTED) {
            lines.add(Wait.of(StackText.state(stack)));
        }
        for (StackServiceView service : stack.getServicesList()) {
            if (service.getProgress() != StackStep.Progress.DONE || !endsInError(stack, isRollback)) {
                lines.add(StackText.progress(service, paused || waits.hasLasted(waitOf(service), now)).prefixed(
                        service.getName() + ": " + " ".repeat(terminal ? width - service.getName().length() : 0)));
            }
        }
        progress.show(lines);
    }

    private static Wait waitOf(StackServiceView service) {
        return StackText.waitOf(service).prefixed(service.getName() + ' ');
    }
}

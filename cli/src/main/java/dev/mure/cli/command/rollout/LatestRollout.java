package dev.mure.cli.command.rollout;

import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.command.names.NameKind;
import dev.mure.cli.command.stack.StackFollower;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.client.transport.Code;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.RolloutView;
import dev.mure.v1.StackView;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The latest rollout of a service, as returned by a manager.
 *
 * @param view the rollout
 * @param index the state index of the response
 * @param clockMillis the state clock of the response
 */
record LatestRollout(RolloutView view, long index, long clockMillis) {

    static FlagSpecs declare(FlagSpecs specs) {
        return specs.flag("--stack", "Take the name for a stack's, even if a service has it too.");
    }

    /**
     * Runs a command for the rollout of the named service, or for the deployment of the named stack. A service's name
     * takes precedence over a stack's, and a stack's name over the beginning of a service's id.
     */
    static ExitCode ofServiceOrStack(Invocation invocation, Function<LatestRollout, ExitCode> forService,
            BiFunction<StackFollower, StackView, ExitCode> forStack) {
        String name = invocation.flags().onlyArgument("SERVICE|STACK");
        StackFollower follower = new StackFollower(invocation, name);
        if (invocation.flags().isSet("--stack")) {
            return forStack.apply(follower, follower.find().orElseThrow(() -> new CommandException(ExitCode.FAILURE,
                    "stack " + name + " has no deployment: 'mure stack ls' lists the stacks")));
        }
        LatestRollout latest;
        try {
            latest = fetch(invocation, name);
        } catch (ControlApiException e) {
            if (e.code() != Code.NOT_FOUND) {
                throw e;
            }
            // A service without a rollout gives the same code.
            return forStack.apply(follower, follower.find()
                    .filter(_ -> !NameKind.SERVICE.list(invocation.client()).contains(name)).orElseThrow(() -> e));
        }
        // Stacks cannot be read without a leader.
        if (latest.isOnlyAbbreviatedBy(name) && !invocation.flags().isSet("--stale")) {
            Optional<StackView> stack = follower.find();
            if (stack.isPresent()) {
                return forStack.apply(follower, stack.get());
            }
        }
        return forService.apply(latest);
    }

    private boolean isOnlyAbbreviatedBy(String reference) {
        return !view.getServiceName().equals(reference) && !view.getRollout().getServiceId().equals(reference);
    }

    /** Fetches the rollout; fails if the service has none. */
    private static LatestRollout fetch(Invocation invocation, String service) {
        ListRolloutsResponse response =
                invocation.client().call(ListRolloutsRequest.newBuilder().addServices(service)
                        .setConsistency(StaleReads.consistency(invocation.flags())).build(),
                        ListRolloutsResponse.getDefaultInstance());
        StaleReads.printNotice(invocation, response.getStaleness(), response.getIndex());
        if (response.getRolloutsCount() == 0) {
            throw new CommandException(ExitCode.FAILURE, "service " + service + " has no rollout");
        }
        return new LatestRollout(response.getRollouts(0), response.getIndex(), response.getClockMillis());
    }
}

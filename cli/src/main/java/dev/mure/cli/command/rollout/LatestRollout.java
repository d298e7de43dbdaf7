package dev.mure.cli.command.rollout;

import dev.mure.cli.command.Invocation;
import dev.mure.cli.command.StaleReads;
import dev.mure.cli.process.CommandException;
import dev.mure.cli.process.ExitCode;
import dev.mure.v1.ListRolloutsRequest;
import dev.mure.v1.ListRolloutsResponse;
import dev.mure.v1.RolloutView;

/**
 * The latest rollout of a service, as returned by a manager.
 *
 * @param view the rollout
 * @param index the state index of the response
 * @param clockMillis the state clock of the response
 */
record LatestRollout(RolloutView view, long index, long clockMillis) {

    /** Fetches the rollout; fails if the service has none. */
    static LatestRollout fetch(Invocation invocation, String service) {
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

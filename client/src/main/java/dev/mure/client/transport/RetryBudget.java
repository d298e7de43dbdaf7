package dev.mure.client.transport;

import java.time.Duration;

/**
 * The time that a caller grants {@link Retries}. All other rules of retrying are the same for every caller.
 *
 * @param timeout limit for all attempts together
 * @param unreachableTimeout shorter limit that applies while no manager accepts a connection
 * @param outOfServiceTimeout shorter limit that applies while every reachable manager is out of service
 * @param processingTime time that the manager is expected to need, which is added to the timeout of each attempt
 */
public record RetryBudget(Duration timeout, Duration unreachableTimeout, Duration outOfServiceTimeout,
        Duration processingTime) {

    /** Retries for the whole timeout, even if the cluster is down: a program outlasts a restart of all managers. */
    public static RetryBudget waitForReady(Duration timeout) {
        return new RetryBudget(timeout, timeout, timeout, Duration.ZERO);
    }

    /** Retries through an election, but tries each manager only once if the cluster is down: a user is waiting. */
    public static RetryBudget failFast(Duration timeout) {
        return new RetryBudget(timeout, Duration.ZERO, Duration.ZERO, Duration.ZERO);
    }

    public RetryBudget withUnreachableTimeout(Duration limit) {
        return new RetryBudget(timeout, limit, outOfServiceTimeout, processingTime);
    }

    /** Extends both the total timeout and that of each attempt. */
    public RetryBudget plusProcessingTime(Duration time) {
        return new RetryBudget(timeout.plus(time), unreachableTimeout, outOfServiceTimeout, processingTime.plus(time));
    }
}

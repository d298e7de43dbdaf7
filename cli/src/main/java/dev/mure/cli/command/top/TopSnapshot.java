package dev.mure.cli.command.top;

import dev.mure.client.transport.ClusterSnapshot;
import dev.mure.node.template.GoDuration;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.ListTasksResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** All data known to {@code mure top} at one moment. Times are from a monotonic clock. */
record TopSnapshot(ClusterSnapshot cluster, Connection connection, Details details, Duration now) {

    /** Outages shorter than this are not shown, because a failover and an election complete within it. */
    private static final Duration WARNING_DELAY = Duration.ofSeconds(2);

    /**
     * The state of the connection to the managers.
     *
     * @param receivedAt the time of the last cluster update
     * @param lostSince the time since which no manager has responded
     * @param reason the error from the last manager that was reachable but did not serve; empty if none
     * @param staleSince the time since which the responding managers have had no leader
     */
    record Connection(Duration receivedAt, Optional<Duration> lostSince, String reason,
            Optional<Duration> staleSince) {}

    /**
     * The responses polled in addition to the watch, for the opened subject or for the whole cluster. Each is empty
     * until it arrives, and after its query fails.
     */
    record Details(Optional<RowSubject> subject, Optional<GetUsageResponse> usage, Optional<ListTasksResponse> tasks,
            Optional<ExplainResponse> explanations, Optional<DomainDetails> domains) {

        static Details none(Optional<RowSubject> subject) {
            return new Details(subject, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty());
        }

        Details withUsage(Optional<GetUsageResponse> response) {
            return new Details(subject, response, tasks, explanations, domains);
        }

        Details withTasks(Optional<ListTasksResponse> response) {
            return new Details(subject, usage, response, explanations, domains);
        }

        Details withExplanations(Optional<ExplainResponse> response) {
            return new Details(subject, usage, tasks, response, domains);
        }

        Details withDomains(Optional<DomainDetails> response) {
            return new Details(subject, usage, tasks, explanations, response);
        }
    }

    /** Creates the first snapshot. Staleness that exists from the start is shown immediately. */
    static TopSnapshot of(ClusterSnapshot cluster, Duration now) {
        return new TopSnapshot(cluster,
                new Connection(now, Optional.empty(), "", cluster.staleness().map(_ -> now.minus(WARNING_DELAY))),
                Details.none(Optional.empty()), now);
    }

    TopSnapshot at(Duration time) {
        return new TopSnapshot(cluster, connection, details, time);
    }

    TopSnapshot with(Details newDetails) {
        return new TopSnapshot(cluster, connection, newDetails, now);
    }

    TopSnapshot withUpdate(ClusterSnapshot update) {
        return new TopSnapshot(update,
                new Connection(now, Optional.empty(), "",
                        update.staleness().map(_ -> connection.staleSince().orElse(now))),
                details,
                now);
    }

    /**
     * Records the loss of a manager.
     *
     * @param error the manager's error; empty if it was unreachable, which does not replace an earlier error from a
     *     live manager
     */
    TopSnapshot withLostManager(String error) {
        return new TopSnapshot(cluster,
                new Connection(connection.receivedAt(), connection.lostSince().or(() -> Optional.of(now)),
                        error.isEmpty() ? connection.reason() : error, connection.staleSince()),
                details, now);
    }

    /** Returns a warning if the data may be stale. */
    Optional<String> stalenessWarning() {
        if (connection.lostSince().filter(this::isPastWarningDelay).isPresent()) {
            return Optional.of("This view is " + GoDuration.format(age().truncatedTo(ChronoUnit.SECONDS)) + " old: "
                    + (connection.reason().isEmpty() ? "no manager is responding" : connection.reason()));
        }
        return connection.staleSince().filter(this::isPastWarningDelay).flatMap(_ -> cluster.staleness())
                .map(staleness -> "This view may be out of date: "
                        + (staleness.getReason().isEmpty() ? "the cluster has no leader" : staleness.getReason()));
    }

    /** Returns the state clock, extrapolated from the last update. */
    long clockMillis() {
        return cluster.clockMillis() + age().toMillis();
    }

    /** Returns the resource usage of tasks; an empty response while it is unknown. */
    GetUsageResponse usage() {
        return details.usage().orElseGet(GetUsageResponse::getDefaultInstance);
    }

    private Duration age() {
        return now.minus(connection.receivedAt());
    }

    private boolean isPastWarningDelay(Duration time) {
        return now.minus(time).compareTo(WARNING_DELAY) >= 0;
    }
}

package dev.mure.cli.command.top;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.ListTasksResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** All data known to {@code mure top} at one moment. Times are from a monotonic clock. */
record TopSnapshot(ClusterPicture picture, Contact contact, Answers answers, Duration now) {

    /** Outages shorter than this are not shown, because a failover and an election complete within it. */
    private static final Duration UNMENTIONED = Duration.ofSeconds(2);

    /**
     * The state of the connection to the managers.
     *
     * @param receivedAt the time of the last cluster update
     * @param lostSince the time since which no manager has responded
     * @param reason the error from the last manager that was reachable but did not serve; empty if none
     * @param staleSince the time since which the responding managers have had no leader
     */
    record Contact(Duration heard, Optional<Duration> lost, String why, Optional<Duration> stale) {}

    /**
     * The responses polled in addition to the watch, for the opened subject or for the whole cluster. Each is empty
     * until it arrives, and after its query fails.
     */
    record Answers(Optional<RowSubject> about, Optional<GetUsageResponse> usage, Optional<ListTasksResponse> tasks,
            Optional<ExplainResponse> explained) {

        static Answers none(Optional<RowSubject> about) {
            return new Answers(about, Optional.empty(), Optional.empty(), Optional.empty());
        }

        Answers withUsage(Optional<GetUsageResponse> answer) {
            return new Answers(about, answer, tasks, explained);
        }

        Answers withTasks(Optional<ListTasksResponse> answer) {
            return new Answers(about, usage, answer, explained);
        }

        Answers withExplained(Optional<ExplainResponse> answer) {
            return new Answers(about, usage, tasks, answer);
        }
    }

    /** Creates the first snapshot. Staleness that exists from the start is shown immediately. */
    static TopSnapshot of(ClusterPicture picture, Duration now) {
        return new TopSnapshot(picture,
                new Contact(now, Optional.empty(), "", picture.staleness().map(_ -> now.minus(UNMENTIONED))),
                Answers.none(Optional.empty()), now);
    }

    TopSnapshot at(Duration time) {
        return new TopSnapshot(picture, contact, answers, time);
    }

    TopSnapshot with(Answers others) {
        return new TopSnapshot(picture, contact, others, now);
    }

    TopSnapshot heard(ClusterPicture news) {
        return new TopSnapshot(news,
                new Contact(now, Optional.empty(), "", news.staleness().map(_ -> contact.stale().orElse(now))), answers,
                now);
    }

    /**
     * Records the loss of a manager.
     *
     * @param error the manager's error; empty if it was unreachable, which does not replace an earlier error from a
     *     live manager
     */
    TopSnapshot lost(String said) {
        return new TopSnapshot(picture, new Contact(contact.heard(), contact.lost().or(() -> Optional.of(now)),
                said.isEmpty() ? contact.why() : said, contact.stale()), answers, now);
    }

    /** Returns a warning if the data may be stale. */
    Optional<String> doubt() {
        if (contact.lost().filter(this::isLongAgo).isPresent()) {
            return Optional.of("The picture is " + GoDuration.print(age().truncatedTo(ChronoUnit.SECONDS)) + " old: "
                    + (contact.why().isEmpty() ? "no manager answers" : contact.why()));
        }
        return contact.stale().filter(this::isLongAgo).flatMap(_ -> picture.staleness())
                .map(staleness -> "The picture may be out of date: "
                        + (staleness.getReason().isEmpty() ? "no manager leads" : staleness.getReason()));
    }

    /** Returns the state clock, extrapolated from the last update. */
    long clockMillis() {
        return picture.clockMillis() + age().toMillis();
    }

    /** Returns the resource usage of tasks; an empty response while it is unknown. */
    GetUsageResponse usage() {
        return answers.usage().orElseGet(GetUsageResponse::getDefaultInstance);
    }

    private Duration age() {
        return now.minus(contact.heard());
    }

    private boolean isLongAgo(Duration time) {
        return now.minus(time).compareTo(UNMENTIONED) >= 0;
    }
}

package dev.mure.cli.command.top;

import dev.mure.node.template.GoDuration;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.ListTasksResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** All that is known at a moment. Times are those of a clock that only goes forward. */
record TopSnapshot(ClusterPicture picture, Contact contact, Answers answers, Duration now) {

    /** A killed manager and an election are over by then, and not worth a word. */
    private static final Duration UNMENTIONED = Duration.ofSeconds(2);

    /**
     * How it is with the managers.
     *
     * @param heard when the picture came
     * @param lost since when none answers
     * @param why what the last one said that was there and did not serve; empty if none did
     * @param stale since when those that answer know no leader
     */
    record Contact(Duration heard, Optional<Duration> lost, String why, Optional<Duration> stale) {}

    /** What was asked for beside the picture: about what is open, or about everything. Each is absent until it came, and when it fails. */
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

    /** The first one: what is wrong from the start is said at once. */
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

    /** @param said by a manager; empty if none was there, which does not replace what a living one said */
    TopSnapshot lost(String said) {
        return new TopSnapshot(picture, new Contact(contact.heard(), contact.lost().or(() -> Optional.of(now)),
                said.isEmpty() ? contact.why() : said, contact.stale()), answers, now);
    }

    /** Why the picture may not be true any more. */
    Optional<String> doubt() {
        if (contact.lost().filter(this::isLongAgo).isPresent()) {
            return Optional.of("The picture is " + GoDuration.print(age().truncatedTo(ChronoUnit.SECONDS)) + " old: "
                    + (contact.why().isEmpty() ? "no manager answers" : contact.why()));
        }
        return contact.stale().filter(this::isLongAgo).flatMap(_ -> picture.staleness())
                .map(staleness -> "The picture may be out of date: "
                        + (staleness.getReason().isEmpty() ? "no manager leads" : staleness.getReason()));
    }

    /** The state clock, counted on from the picture. */
    long clockMillis() {
        return picture.clockMillis() + age().toMillis();
    }

    /** What tasks use; nothing while that is not known. */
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

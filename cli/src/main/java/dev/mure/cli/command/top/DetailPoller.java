package dev.mure.cli.command.top;

import com.google.protobuf.Message;
import dev.mure.cli.command.top.TopSnapshot.Answers;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.process.CommandException;
import dev.mure.v1.Consistency;
import dev.mure.v1.ExplainRequest;
import dev.mure.v1.ExplainResponse;
import dev.mure.v1.GetUsageRequest;
import dev.mure.v1.GetUsageResponse;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.ListTasksResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Polls for the details that the watch does not provide, while one subject is on the screen. Each query runs on its own
 * thread, so none waits for another.
 */
final class DetailPoller implements AutoCloseable {

    private static final Duration PAUSE = Duration.ofSeconds(3);
    /** Longer, because a cluster-wide usage query involves every node. */
    private static final Duration PAUSE_FOR_ALL = Duration.ofSeconds(5);
    /** Includes task history. */
    private static final int MOST_TASKS = 5_000;

    private final ControlClient client;
    private final Optional<RowSubject> about;
    private final Consumer<UnaryOperator<TopSnapshot>> news;
    private final CountDownLatch over = new CountDownLatch(1);

    /**
     * Starts polling immediately.
     *
     * @param scope the subject to poll for; empty for the whole cluster
     */
    static DetailPoller begin(ControlClient client, Optional<RowSubject> about, Consumer<UnaryOperator<TopSnapshot>> news) {
        DetailPoller inquiry = new DetailPoller(client, about, news);
        about.filter(subject -> subject.kind() != RowSubject.Kind.CLUSTER).ifPresentOrElse(inquiry::askAbout,
                () -> inquiry.keepAsking(GetUsageRequest.getDefaultInstance(), GetUsageResponse.getDefaultInstance(),
                        PAUSE_FOR_ALL, Answers::withUsage));
        return inquiry;
    }

    private DetailPoller(ControlClient client, Optional<RowSubject> about, Consumer<UnaryOperator<TopSnapshot>> news) {
        this.client = client;
        this.about = about;
        this.news = news;
    }

    /**
     * Sends one query; empty if it fails. Errors are ignored because the watch already reports unreachable managers,
     * and older managers do not support every query.
     */
    static <R extends Message> Optional<R> ask(ControlClient client, Message request, R empty) {
        try {
            return Optional.of(client.call(request, empty));
        } catch (CommandException e) {
            return Optional.empty();
        }
    }

    private void askAbout(RowSubject subject) {
        GetUsageRequest.Builder usage = GetUsageRequest.newBuilder();
        ListTasksRequest.Builder tasks =
                ListTasksRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).setPageSize(MOST_TASKS);
        if (subject.kind() == RowSubject.Kind.NODE) {
            usage.setNode(subject.id());
            tasks.addNodes(subject.id());
        } else {
            usage.setService(subject.id());
            tasks.addServices(subject.id());
        }
        keepAsking(tasks.build(), ListTasksResponse.getDefaultInstance(), PAUSE, Answers::withTasks);
        keepAsking(usage.build(), GetUsageResponse.getDefaultInstance(), PAUSE, Answers::withUsage);
        keepAsking(ExplainRequest.newBuilder().addSubjects(subject.id()).build(), ExplainResponse.getDefaultInstance(),
                PAUSE, Answers::withExplained);
    }

    private <R extends Message> void keepAsking(Message request, R empty, Duration pause,
            BiFunction<Answers, Optional<R>, Answers> note) {
        Thread.ofPlatform().daemon().name("mure-inquiry").start(() -> {
            try {
                do {
                    Optional<R> answer = ask(client, request, empty);
                    news.accept(sight -> sight.answers().about().equals(about)
                            ? sight.with(note.apply(sight.answers(), answer))
                            : sight);
                } while (!over.await(pause.toMillis(), TimeUnit.MILLISECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    @Override
    public void close() {
        over.countDown();
    }
}

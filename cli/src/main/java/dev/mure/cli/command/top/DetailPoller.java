package dev.mure.cli.command.top;

import com.google.protobuf.Message;
import dev.mure.cli.command.top.TopSnapshot.Details;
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
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Polls for the details that the watch does not provide, while one subject is on the screen. Each query runs on its own
 * thread, so none waits for another.
 */
final class DetailPoller implements AutoCloseable {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);
    /** Longer, because a cluster-wide usage query involves every node. */
    private static final Duration CLUSTER_POLL_INTERVAL = Duration.ofSeconds(5);
    /** Includes task history. */
    private static final int MAX_TASKS = 5_000;

    private final ControlClient client;
    private final Optional<RowSubject> scope;
    private final Consumer<UnaryOperator<TopSnapshot>> onUpdate;
    private final CountDownLatch closed = new CountDownLatch(1);

    /**
     * Starts polling immediately.
     *
     * @param scope the subject to poll for; empty for the whole cluster
     */
    static DetailPoller start(ControlClient client, Optional<RowSubject> scope,
            Consumer<UnaryOperator<TopSnapshot>> onUpdate) {
        DetailPoller poller = new DetailPoller(client, scope, onUpdate);
        scope.filter(subject -> subject.kind() != RowSubject.Kind.CLUSTER).ifPresentOrElse(poller::pollSubject,
                () -> poller.poll(GetUsageRequest.getDefaultInstance(), GetUsageResponse.getDefaultInstance(),
                        CLUSTER_POLL_INTERVAL, Details::withUsage));
        return poller;
    }

    private DetailPoller(ControlClient client, Optional<RowSubject> scope,
            Consumer<UnaryOperator<TopSnapshot>> onUpdate) {
        this.client = client;
        this.scope = scope;
        this.onUpdate = onUpdate;
    }

    /** Sends one query; empty if it fails. Errors are ignored because the watch already reports unreachable managers. */
    static <R extends Message> Optional<R> tryCall(ControlClient client, Message request, R prototype) {
        try {
            return Optional.of(client.call(request, prototype));
        } catch (CommandException e) {
            return Optional.empty();
        }
    }

    private void pollSubject(RowSubject subject) {
        GetUsageRequest.Builder usage = GetUsageRequest.newBuilder();
        ListTasksRequest.Builder tasks =
                ListTasksRequest.newBuilder().setConsistency(Consistency.CONSISTENCY_STALE).setPageSize(MAX_TASKS);
        if (subject.kind() == RowSubject.Kind.NODE) {
            usage.setNode(subject.id());
            tasks.addNodes(subject.id());
        } else {
            usage.setService(subject.id());
            tasks.addServices(subject.id());
            poll(() -> DomainDetails.query(client, subject.id()), POLL_INTERVAL, Details::withDomains);
        }
        poll(tasks.build(), ListTasksResponse.getDefaultInstance(), POLL_INTERVAL, Details::withTasks);
        poll(usage.build(), GetUsageResponse.getDefaultInstance(), POLL_INTERVAL, Details::withUsage);
        poll(ExplainRequest.newBuilder().addSubjects(subject.id()).setSkipMeasuring(true).build(),
                ExplainResponse.getDefaultInstance(),
                POLL_INTERVAL, Details::withExplanations);
    }

    private <R extends Message> void poll(Message request, R prototype, Duration interval,
            BiFunction<Details, Optional<R>, Details> merge) {
        poll(() -> tryCall(client, request, prototype), interval, merge);
    }

    private <R> void poll(Supplier<Optional<R>> query, Duration interval,
            BiFunction<Details, Optional<R>, Details> merge) {
        Thread.ofPlatform().daemon().name("mure-detail-poller").start(() -> {
            try {
                do {
                    Optional<R> response = query.get();
                    onUpdate.accept(snapshot -> snapshot.details().subject().equals(scope)
                            ? snapshot.with(merge.apply(snapshot.details(), response))
                            : snapshot);
                } while (!closed.await(interval.toMillis(), TimeUnit.MILLISECONDS));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    @Override
    public void close() {
        closed.countDown();
    }
}

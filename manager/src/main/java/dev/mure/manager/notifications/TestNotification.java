package dev.mure.manager.notifications;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mure.features.ProtoTime;
import dev.mure.manager.operations.receiver.ReceiverLookup;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.OutcomeUnknownException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.Explanation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Notification;
import dev.mure.v1.Receiver;
import dev.mure.v1.TestReceiverRequest;
import dev.mure.v1.Urgency;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/** Sends a receiver a test message or a heartbeat at once, ahead of its queue. */
public final class TestNotification {
    private TestNotification() {}

    /**
     * Sends the message. If it is accepted, the receiver no longer counts as failing, and its queue is retried.
     *
     * @param timeout for each of the two decisions around the request
     * @throws RejectedException if the receiver does not exist or does not accept the message
     */
    public static void send(TestReceiverRequest request, Decisions decisions, Duration timeout)
            throws RejectedException, NotLeadingException, OutcomeUnknownException, InterruptedException {
        ClusterState state = decisions.commit((pending, _) -> DecisionResult.unchanged(pending), timeout);
        NamedObject object = ReceiverLookup.find(state, request.getName());
        Receiver receiver = object.getReceiver();
        WebhookRequest content = NotificationQueue.isHeartbeat(receiver)
                ? WebhookRequest.HEARTBEAT
                : WebhookRequest.of(receiver, message(object.getName(), request.getRequest().getId()),
                        state.cluster().map(Cluster::getId).orElse(""), 0);
        Optional<WebhookClient.Failure> failure =
                new WebhookClient(System.getenv(), WebhookClient.TIMEOUT).send(receiver, content);
        if (failure.isPresent()) {
            throw new RejectedException(RejectedException.Kind.FAILED_PRECONDITION,
                    "receiver " + object.getName() + " failed the leader's test: " + failure.get().error());
        }
        if (receiver.hasFailure()) {
            boolean _ = decisions.commit(
                    ReceiverWorker.update(object.getName(), receiver, (current, _, _) -> current.clearFailure()),
                    timeout);
        }
    }

    /** The id follows from the request's, so that a retry of the request repeats it. */
    private static Notification message(String name, String requestId) {
        UUID id = requestId.isEmpty() ? UUID.randomUUID() : UUID.nameUUIDFromBytes(requestId.getBytes(UTF_8));
        Explanation content = Explanation.newBuilder().setName("receiver " + name).setCause("test")
                .setUrgency(Urgency.URGENCY_NOTE).setSummary("notifications from this cluster arrive here").build();
        return Notification.newBuilder().setId(id.toString()).setKind(Notification.Kind.TEST)
                .setAt(ProtoTime.toTimestamp(Instant.now())).setContent(content).setContentWithoutOutput(content)
                .build();
    }
}

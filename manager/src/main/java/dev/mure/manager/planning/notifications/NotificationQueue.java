package dev.mure.manager.planning.notifications;

import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Mutation;
import dev.mure.v1.NamedObject;
import dev.mure.v1.NamedObject.KindCase;
import dev.mure.v1.Notification;
import dev.mure.v1.NotificationLedger;
import dev.mure.v1.Receiver;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads and writes the receivers and their queue. All receivers share one queue, in which each has a position. Every
 * notification is an object of its own, so that no transaction rewrites the queue.
 */
public final class NotificationQueue {
    /** Beyond this length, the oldest notifications are dropped. */
    public static final int MAX_LENGTH = 500;

    private static final String LEDGER_ID = "notification-ledger";

    private NotificationQueue() {}

    /** Returns the receivers, ordered by name. */
    public static List<NamedObject> receivers(ClusterState state) {
        return state.hasNamedObjects(KindCase.RECEIVER) ? state.objects(KindCase.RECEIVER) : List.of();
    }

    public static Optional<NamedObject> receiver(ClusterState state, String name) {
        return state.objectNamed(KindCase.RECEIVER, name);
    }

    public static Mutation putReceiver(String name, Receiver receiver) {
        return put(NamedObject.newBuilder().setId("receiver:" + name.toLowerCase(Locale.ROOT)).setName(name)
                .setReceiver(receiver));
    }

    public static boolean isHeartbeat(Receiver receiver) {
        return receiver.getFormat() == Receiver.Format.HEARTBEAT;
    }

    public static Optional<NotificationLedger> ledger(ClusterState state) {
        return state.object(LEDGER_ID).map(NamedObject::getNotificationLedger);
    }

    public static Mutation putLedger(NotificationLedger ledger) {
        return put(NamedObject.newBuilder().setId(LEDGER_ID).setName(LEDGER_ID).setNotificationLedger(ledger));
    }

    /** Returns the mutations that remove the ledger and the queue. */
    public static List<Mutation> removeAll(ClusterState state) {
        List<Mutation> mutations = new ArrayList<>();
        for (NamedObject notification : state.objects(KindCase.NOTIFICATION)) {
            mutations.add(remove(notification.getId()));
        }
        if (ledger(state).isPresent()) {
            mutations.add(remove(LEDGER_ID));
        }
        return mutations;
    }

    public static Mutation append(Notification notification) {
        String id = objectId(notification.getSequence());
        return put(NamedObject.newBuilder().setId(id).setName(id).setNotification(notification));
    }

    /**
     * Returns the mutations that remove the notifications which no receiver waits for, or which exceed the bound.
     *
     * @param newest the sequence number of the newest notification, which may not be in the state yet
     */
    static List<Mutation> prune(ClusterState state, long newest) {
        if (!state.hasNamedObjects(KindCase.NOTIFICATION)) {
            return List.of();
        }
        long slowest = newest;
        for (NamedObject object : receivers(state)) {
            if (!isHeartbeat(object.getReceiver())) {
                slowest = Math.min(slowest, object.getReceiver().getSequence());
            }
        }
        List<Mutation> mutations = new ArrayList<>();
        for (NamedObject object : state.objects(KindCase.NOTIFICATION)) {
            if (object.getNotification().getSequence() <= Math.max(slowest, newest - MAX_LENGTH)) {
                mutations.add(remove(object.getId()));
            }
        }
        return List.copyOf(mutations);
    }

    /** Returns the number of notifications that wait for a receiver. */
    public static int length(ClusterState state, Receiver receiver) {
        return isHeartbeat(receiver) ? 0 : Math.clamp(newest(state) - receiver.getSequence(), 0, MAX_LENGTH);
    }

    /** Returns the oldest notification that waits for a receiver. */
    public static Optional<Notification> next(ClusterState state, Receiver receiver) {
        return state.object(objectId(newest(state) - length(state, receiver) + 1)).map(NamedObject::getNotification);
    }

    /** Returns the number of notifications that a receiver has missed just before the given one. */
    public static long droppedBefore(Receiver receiver, Notification next) {
        return receiver.getDropped() + next.getSequence() - receiver.getSequence() - 1;
    }

    /** Returns the sequence number of the newest notification; 0 if there was none. */
    public static long newest(ClusterState state) {
        return ledger(state).map(NotificationLedger::getSequence).orElse(0L);
    }

    private static String objectId(long sequence) {
        return "notification:" + sequence;
    }

    private static Mutation put(NamedObject.Builder object) {
        return Mutation.newBuilder().setPutObject(object).build();
    }

    public static Mutation remove(String objectId) {
        return Mutation.newBuilder().setRemoveObject(objectId).build();
    }
}

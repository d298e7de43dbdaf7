package dev.mure.manager.operations.receiver;

import dev.mure.manager.operations.RequestChecks;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ListReceiversResponse;
import dev.mure.v1.NamedObject;
import java.util.regex.Pattern;

/** Resolves and lists receivers for users. */
public final class ReceiverLookup {
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9][a-zA-Z0-9_.-]{0,63}");

    private ReceiverLookup() {}

    public static NamedObject find(ClusterState state, String name) throws RejectedException {
        requireValidName(name);
        return NotificationQueue.receiver(state, name)
                .orElseThrow(() -> new RejectedException(RejectedException.Kind.NOT_FOUND,
                        "receiver " + name + " not found: 'mure notify ls' lists the existing ones"));
    }

    static void requireValidName(String name) throws RejectedException {
        RequestChecks.require(NAME.matcher(name).matches(),
                "the receiver's name is invalid: use 1 to 64 letters, digits and -_., first a letter or digit");
    }

    public static ListReceiversResponse list(ClusterState state) {
        ListReceiversResponse.Builder response = ListReceiversResponse.newBuilder();
        for (NamedObject object : NotificationQueue.receivers(state)) {
            response.addReceiversBuilder().setName(object.getName())
                    .setReceiver(object.getReceiver().toBuilder().clearUrl())
                    .setQueued(NotificationQueue.length(state, object.getReceiver()));
        }
        return response.build();
    }
}

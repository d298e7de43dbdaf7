package dev.mure.manager.state.store;

import com.google.protobuf.Message;
import dev.mure.v1.NamedObject;
import dev.mure.v1.Node;
import dev.mure.v1.Revision;
import dev.mure.v1.Rollout;
import dev.mure.v1.Service;
import dev.mure.v1.Task;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * The objects that {@link StoredData} has changed, as the log has written them. Mutations and snapshots use these, so a
 * conversion changes the effect of no log entry, and reaches other managers only if a decision copies it. Immutable.
 */
record Originals(PMap<Key, Message> byKey) {

    static final Originals NONE = new Originals(HashTreePMap.empty());

    record Key(Class<?> kind, String id) {}

    /** Returns the original of an object of the state, which is usually the object itself. */
    @SuppressWarnings("unchecked") // The key includes the class.
    <T extends Message> T of(T object) {
        return byKey.isEmpty() ? object : (T) byKey.getOrDefault(keyOf(object), object);
    }

    Originals plus(Message original) {
        return new Originals(byKey.plus(keyOf(original), original));
    }

    Originals minus(Message object) {
        return byKey.isEmpty() ? this : new Originals(byKey.minus(keyOf(object)));
    }

    private static Key keyOf(Message object) {
        return new Key(object.getClass(), switch (object) {
            case Node node -> node.getId();
            case Service service -> service.getId();
            case Revision revision -> revision.getServiceId() + '/' + revision.getNumber();
            case Rollout rollout -> rollout.getServiceId();
            case Task task -> task.getId();
            case NamedObject named -> named.getId();
            default -> throw new IllegalArgumentException("no conversion for " + object.getClass());
        });
    }
}

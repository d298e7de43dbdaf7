package dev.mure.manager.state.limits;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import java.util.List;

/** The maximum size of a Raft log entry, and the sizes that follow from it. */
public final class EntryLimit {

    /** Maximum size of an entry. Raising it takes a feature level, because a member cannot store a larger one. */
    public static final int ENTRY_BYTES = 4 << 20;
    /** Maximum size of an entry's batch, which leaves room for its envelope and for Ratis' header. */
    public static final int BATCH_BYTES = ENTRY_BYTES - (64 << 10);
    /** Maximum size of a transaction before its events are added. */
    public static final int CHANGE_BYTES = ENTRY_BYTES - (256 << 10);
    /** The size at which the leader starts another entry if it has the choice, so that commits stay quick. */
    public static final int PREFERRED_BYTES = ENTRY_BYTES / 4;

    private EntryLimit() {}

    /** Returns the size of a transaction, mutation or event within the message that contains it. */
    public static int sizeOf(MessageLite element) {
        return CodedOutputStream.computeMessageSize(1, element);
    }

    public static long sizeOf(List<? extends MessageLite> elements) {
        long bytes = 0;
        for (MessageLite element : elements) {
            bytes += sizeOf(element);
        }
        return bytes;
    }
}

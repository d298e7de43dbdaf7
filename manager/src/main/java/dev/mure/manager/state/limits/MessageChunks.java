package dev.mure.manager.state.limits;

import com.google.protobuf.MessageLite;
import java.util.ArrayList;
import java.util.List;

/** Lists in parts that fit into messages of 4 MiB, which is what gRPC's libraries take unless they are told otherwise. */
public final class MessageChunks {

    /** Leaves room for one more element, which has at most 1 MiB, and for what is around the list. */
    public static final int MAX_BYTES = 2 << 20;

    /** Tag and length of an element. */
    private static final int AROUND = 8;

    private MessageChunks() {}

    /** What an element takes in a message. */
    public static int bytes(MessageLite element) {
        return element.getSerializedSize() + AROUND;
    }

    /**
     * All elements in their order; at least one part, which may be empty.
     *
     * @param mostElements of a part
     */
    public static <M extends MessageLite> List<List<M>> of(List<M> all, int mostElements) {
        List<List<M>> parts = new ArrayList<>();
        int from = 0;
        int bytes = 0;
        for (int i = 0; i < all.size(); i++) {
            int size = bytes(all.get(i));
            if (i > from && (i - from == mostElements || bytes + size > MAX_BYTES)) {
                parts.add(all.subList(from, i));
                from = i;
                bytes = 0;
            }
            bytes += size;
        }
        parts.add(all.subList(from, all.size()));
        return parts;
    }
}

package dev.mure.manager.state.limits;

import com.google.protobuf.MessageLite;
import java.util.ArrayList;
import java.util.List;

/** Splits lists into chunks that fit into messages of 4 MiB, the default limit of gRPC libraries. */
public final class MessageChunks {

    /** Leaves space for one more element, which is at most 1 MiB, and for the rest of the message. */
    public static final int MAX_BYTES = 2 << 20;

    /** Tag and length prefix of an element. */
    private static final int ELEMENT_OVERHEAD_BYTES = 8;

    private MessageChunks() {}

    /** Returns the size of an element within a message. */
    public static int encodedSize(MessageLite element) {
        return element.getSerializedSize() + ELEMENT_OVERHEAD_BYTES;
    }

    /**
     * Splits the elements, in order, into at least one chunk, which may be empty.
     *
     * @param maxElements the maximum number per chunk
     */
    public static <M extends MessageLite> List<List<M>> of(List<M> elements, int maxElements) {
        List<List<M>> chunks = new ArrayList<>();
        int from = 0;
        int bytes = 0;
        for (int i = 0; i < elements.size(); i++) {
            int size = encodedSize(elements.get(i));
            if (i > from && (i - from == maxElements || bytes + size > MAX_BYTES)) {
                chunks.add(elements.subList(from, i));
                from = i;
                bytes = 0;
            }
            bytes += size;
        }
        chunks.add(elements.subList(from, elements.size()));
        return chunks;
    }
}

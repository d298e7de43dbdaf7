package dev.mure.manager.api.http;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The frame around each message of a stream: one byte of flags, four bytes of length, then the message. */
final class StreamFrame {

    static final int HEADER_BYTES = 5;
    static final byte MESSAGE = 0;
    /** The last frame of a stream: JSON with the final status. */
    static final byte END_OF_STREAM = 2;

    /** A keep-alive on a bidirectional connection. */
    static final byte PING = 4;

    private StreamFrame() {}

    /** Writes a message without copying it. */
    static void write(ByteString message, OutputStream out) throws IOException {
        out.write(header(message).array());
        message.writeTo(out);
    }

    /** Returns the parts of a message's frame, without copying the message. */
    static ByteBuffer[] wrap(ByteString message) {
        List<ByteBuffer> parts = new ArrayList<>(message.asReadOnlyByteBufferList());
        parts.addFirst(header(message));
        return parts.toArray(ByteBuffer[]::new);
    }

    private static ByteBuffer header(ByteString message) {
        return ByteBuffer.allocate(HEADER_BYTES).put(MESSAGE).putInt(message.size()).flip();
    }

    static ByteBuffer of(byte flags, byte[] message) {
        return ByteBuffer.allocate(HEADER_BYTES + message.length).put(flags).putInt(message.length).put(message).flip();
    }
}

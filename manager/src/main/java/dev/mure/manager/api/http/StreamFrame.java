package dev.mure.manager.api.http;

import java.nio.ByteBuffer;

/** The frame around each message of a stream: a byte of flags, four bytes of length, the message. */
final class StreamFrame {

    static final int HEADER_BYTES = 5;
    static final byte MESSAGE = 0;
    /** The last one of a stream: JSON that says how it ended. */
    static final byte END_OF_STREAM = 2;

    /** On a connection for both directions: somebody is there. */
    static final byte PING = 4;

    private StreamFrame() {}

    static ByteBuffer of(byte flags, byte[] message) {
        return ByteBuffer.allocate(HEADER_BYTES + message.length).put(flags).putInt(message.length).put(message).flip();
    }
}

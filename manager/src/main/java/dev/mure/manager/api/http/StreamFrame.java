package dev.mure.manager.api.http;

import java.nio.ByteBuffer;

/** The frame around each message of a stream: one byte of flags, four bytes of length, then the message. */
final class StreamFrame {

    static final int HEADER_BYTES = 5;
    static final byte MESSAGE = 0;
    /** The last frame of a stream: JSON with the final status. */
    static final byte END_OF_STREAM = 2;

    /** A keep-alive on a bidirectional connection. */
    static final byte PING = 4;

    private StreamFrame() {}

    static ByteBuffer of(byte flags, byte[] message) {
        return ByteBuffer.allocate(HEADER_BYTES + message.length).put(flags).putInt(message.length).put(message).flip();
    }
}

package dev.mure.agent.runtime.docker;

import dev.mure.agent.runtime.docker.LogFrameDecoder.Frame;
import java.io.IOException;
import java.io.InputStream;

/**
 * The output of a command without the engine's frame headers. Data counts as available only up to the next change
 * between standard output and standard error, so that a chunk belongs to one of them.
 */
final class ExecOutput extends InputStream {

    private final InputStream in;
    /** Unread bytes of the current frame. A terminal's output has no frames. */
    private long frameRemaining;
    private boolean stderrFrame;
    private boolean stderrRead;

    ExecOutput(InputStream in, boolean terminal) {
        this.in = in;
        this.frameRemaining = terminal ? Long.MAX_VALUE : 0;
    }

    /** True if the last read returned standard error. */
    boolean isStderr() {
        return stderrRead;
    }

    @Override
    public int read() throws IOException {
        byte[] single = new byte[1];
        return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
    }

    @Override
    public int read(byte[] destination, int offset, int length) throws IOException {
        while (frameRemaining == 0) {
            if (!nextFrame()) {
                return -1;
            }
        }
        stderrRead = stderrFrame;
        int count = in.read(destination, offset, (int) Math.min(frameRemaining, length));
        frameRemaining -= Math.max(0, count);
        return count;
    }

    @Override
    public int available() throws IOException {
        int available = in.available();
        if (frameRemaining == 0 && available >= LogFrameDecoder.HEADER_BYTES && nextFrame()) {
            available -= LogFrameDecoder.HEADER_BYTES;
        }
        return stderrFrame == stderrRead ? (int) Math.min(frameRemaining, available) : 0;
    }

    private boolean nextFrame() throws IOException {
        Frame frame = LogFrameDecoder.nextFrame(in).orElse(null);
        if (frame == null) {
            return false;
        }
        stderrFrame = frame.isStderr();
        frameRemaining = frame.length();
        return true;
    }
}

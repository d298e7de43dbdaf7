package dev.mure.agent.volumes;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import dev.mure.agent.traffic.tunnel.TunnelStream;
import dev.mure.v1.VolumeFrame;
import dev.mure.v1.VolumeStreamFailure;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Exchanges the frames of a volume stream, and detects a dead peer. */
final class VolumeChannel implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(VolumeChannel.class);

    private static final int HEARTBEATS_PER_TIMEOUT = 6;
    private static final int CHUNK_BYTES = 64 << 10;
    private static final int MAX_FRAME_BYTES = 2 * CHUNK_BYTES;

    private final TunnelStream stream;
    private final InputStream input;
    private final String peer;
    private final Thread heartbeat;
    private volatile boolean failed;

    /** The exit codes of the programs at both ends. */
    record ExitCodes(int local, int remote) {}

    VolumeChannel(TunnelStream stream, String peer, Duration timeout) {
        this.stream = stream;
        this.input = stream.input(timeout);
        this.peer = peer;
        heartbeat = Thread.ofVirtual().name("volume-heartbeat").start(() -> {
            try {
                while (true) {
                    Thread.sleep(timeout.dividedBy(HEARTBEATS_PER_TIMEOUT));
                    send(VolumeFrame.newBuilder());
                }
            } catch (IOException | InterruptedException e) {
                log.debug("Volume stream with node {} ended", peer);
            }
        });
    }

    void send(VolumeFrame.Builder frame) throws IOException {
        try {
            stream.write(encode(frame.build()));
        } catch (IOException e) {
            throw lost(e.getMessage());
        }
    }

    private static byte[] encode(VolumeFrame frame) throws IOException {
        int size = frame.getSerializedSize();
        byte[] bytes = new byte[CodedOutputStream.computeUInt32SizeNoTag(size) + size];
        CodedOutputStream.newInstance(bytes).writeMessageNoTag(frame);
        return bytes;
    }

    /** Returns the next frame, which must be of one of the given kinds. Throws the peer's failure. */
    VolumeFrame receive(VolumeFrame.KindCase... expected) throws IOException {
        while (true) {
            VolumeFrame frame = read();
            if (frame.hasFailure()) {
                String error = "node " + peer + ": " + frame.getFailure().getError();
                throw frame.getFailure().getRetryable()
                        ? VolumeException.retryable(error)
                        : VolumeException.permanent(error);
            }
            if (List.of(expected).contains(frame.getKindCase())) {
                return frame;
            }
            if (frame.getKindCase() != VolumeFrame.KindCase.KIND_NOT_SET) {
                throw lost("unexpected message " + frame.getKindCase());
            }
        }
    }

    private VolumeFrame read() throws IOException {
        try {
            int first = input.read();
            if (first < 0) {
                throw new IOException("its agent closed the connection");
            }
            int size = CodedInputStream.readRawVarint32(first, input);
            if (size < 0 || size > MAX_FRAME_BYTES) {
                throw new IOException("a frame of " + size + " bytes");
            }
            byte[] bytes = new byte[size];
            if (input.readNBytes(bytes, 0, size) < size) {
                throw new IOException("its agent closed the connection");
            }
            return VolumeFrame.parseFrom(bytes);
        } catch (IOException e) {
            throw lost(e.getMessage());
        }
    }

    private VolumeException lost(@Nullable String reason) {
        return VolumeException.retryable("lost the connection to node " + peer + ": " + reason);
    }

    void requireOpen() throws VolumeException {
        if (!stream.isOpen()) {
            throw lost("its agent closed the connection");
        }
    }

    /** Starts sending a program's output and then its exit code, which is also the result. */
    Future<Integer> sendOutput(ToolProcess tool) {
        return ToolProcess.background(() -> {
            byte[] buffer = new byte[CHUNK_BYTES];
            for (int count = tool.output().read(buffer); count >= 0; count = tool.output().read(buffer)) {
                send(VolumeFrame.newBuilder().setData(ByteString.copyFrom(buffer, 0, count)));
            }
            int code = tool.waitFor();
            // The exit code of a program that this agent has killed could overtake the reason for that.
            if (!tool.isClosed()) {
                send(VolumeFrame.newBuilder().setExitCode(code));
            }
            return code;
        });
    }

    /** Writes the output of the peer's program, and returns its exit code. */
    int receiveOutput(OutputStream target) throws IOException {
        while (true) {
            VolumeFrame frame = receive(VolumeFrame.KindCase.DATA, VolumeFrame.KindCase.EXIT_CODE);
            if (frame.hasExitCode()) {
                return frame.getExitCode();
            }
            frame.getData().writeTo(target);
        }
    }

    /** Connects a program to the peer's, until both have exited. */
    ExitCodes relay(ToolProcess tool, ToolProcess.Check check) throws IOException, InterruptedException {
        Future<Integer> local = sendOutput(tool);
        Future<Integer> remote = ToolProcess.background(() -> {
            while (true) {
                VolumeFrame frame = receive(VolumeFrame.KindCase.DATA, VolumeFrame.KindCase.EXIT_CODE);
                feed(tool.input(), frame);
                if (frame.hasExitCode()) {
                    return frame.getExitCode();
                }
            }
        });
        int remoteCode = ToolProcess.await(remote, check);
        return new ExitCodes(ToolProcess.await(local, check), remoteCode);
    }

    /** Tells the peer why the stream ends. */
    void fail(VolumeException failure) {
        failed = true;
        try {
            stream.closeAfter(encode(VolumeFrame.newBuilder().setFailure(
                    VolumeStreamFailure.newBuilder().setError(failure.reason()).setRetryable(failure.isRetryable()))
                    .build()));
        } catch (IOException e) {
            stream.close();
        }
    }

    @Override
    public void close() {
        heartbeat.interrupt();
        if (!failed) {
            stream.close();
        }
    }

    /** Discards the input of a program that has exited, because its exit code explains more than a broken pipe. */
    private static void feed(OutputStream input, VolumeFrame frame) {
        try {
            if (frame.hasExitCode()) {
                input.close();
            } else {
                frame.getData().writeTo(input);
                input.flush();
            }
        } catch (IOException e) {
            log.trace("The program has exited");
        }
    }
}

package dev.mure.agent.streams;

import com.google.protobuf.ByteString;
import dev.mure.node.ChunkReader;
import dev.mure.v1.TaskInput;
import dev.mure.v1.TaskOutput;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** A TCP connection to a port of a task, with half-close in each direction. One thread reads while another writes. */
final class PortConnection implements AutoCloseable {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final Socket socket;
    private final ChunkReader chunks;
    private final OutputStream out;
    private boolean hasInput;

    private PortConnection(Socket socket) throws IOException {
        this.socket = socket;
        this.chunks = new ChunkReader(socket.getInputStream());
        this.out = socket.getOutputStream();
    }

    static PortConnection open(InetSocketAddress address) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(address, (int) CONNECT_TIMEOUT.toMillis());
            return new PortConnection(socket);
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    /** Returns the next chunk from the task, or an end marker at the end of the stream. */
    TaskOutput read(int maxBytes) throws IOException {
        ByteString chunk = ByteString.copyFrom(chunks.read(maxBytes));
        return chunk.isEmpty()
                ? TaskOutput.newBuilder().setEnd(true).build()
                : TaskOutput.newBuilder().setData(chunk).build();
    }

    /**
     * From the first data until the end of the input, closing resets the connection. A FIN would pass truncated input
     * off as complete, and would never arrive behind data that the task does not read.
     */
    void write(TaskInput input) throws IOException {
        if (input.getEnd()) {
            socket.setSoLinger(false, 0);
            socket.shutdownOutput();
            return;
        }
        if (!hasInput) {
            hasInput = true;
            socket.setSoLinger(true, 0);
        }
        input.getData().writeTo(out);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}

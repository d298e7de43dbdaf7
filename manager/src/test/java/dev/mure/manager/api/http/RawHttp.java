package dev.mure.manager.api.http;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** A minimal HTTP/1.1 client that writes requests as raw text on a single connection. */
public final class RawHttp implements AutoCloseable {

    private final Closeable connection;
    private final InputStream in;
    private final OutputStream out;

    /** The status and headers of a response. */
    public record Head(int status, Map<String, String> headers) {}

    /** A complete response. */
    public record FullResponse(int status, Map<String, String> headers, ByteString body) {
        public String text() {
            return body.toStringUtf8();
        }
    }

    /** A frame of a streamed response. */
    record Frame(int flags, ByteString message) {
        String text() {
            return message.toStringUtf8();
        }
    }

    public RawHttp(SocketAddress address) throws IOException {
        SocketChannel channel = address instanceof UnixDomainSocketAddress
                ? SocketChannel.open(StandardProtocolFamily.UNIX)
                : SocketChannel.open();
        connection = channel;
        channel.connect(address);
        in = Channels.newInputStream(channel);
        out = Channels.newOutputStream(channel);
    }

    /** Connects over TLS. */
    RawHttp(InetSocketAddress address, SSLContext tls) throws IOException {
        Socket socket = tls.getSocketFactory().createSocket(address.getAddress(), address.getPort());
        connection = socket;
        in = socket.getInputStream();
        out = socket.getOutputStream();
    }

    public FullResponse post(String path, String contentType, byte[] body, String... headers) throws IOException {
        send("POST", path, contentType, body, headers);
        Head head = readHead();
        return new FullResponse(head.status, head.headers, readBody(head));
    }

    public FullResponse get(String path, String... headers) throws IOException {
        send("GET", path, "", new byte[0], headers);
        Head head = readHead();
        return new FullResponse(head.status, head.headers, readBody(head));
    }

    /** Writes raw text, which need not be a complete request. */
    void writeRaw(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.ISO_8859_1));
        out.flush();
    }

    void send(String method, String path, String contentType, byte[] body, String... headers) throws IOException {
        StringBuilder text = new StringBuilder(method + ' ' + path + " HTTP/1.1\r\n");
        boolean hasHostHeader = false;
        for (String header : headers) {
            hasHostHeader |= header.startsWith("Host:");
            text.append(header).append("\r\n");
        }
        if (!hasHostHeader) {
            text.append("Host: localhost\r\n");
        }
        if (!contentType.isEmpty()) {
            text.append("Content-Type: ").append(contentType).append("\r\n");
        }
        text.append("Content-Length: ").append(body.length).append("\r\n\r\n");
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes(text.toString().getBytes(StandardCharsets.ISO_8859_1));
        request.writeBytes(body);
        out.write(request.toByteArray());
        out.flush();
    }

    Head readHead() throws IOException {
        int status = Integer.parseInt(readLine().split(" ")[1]);
        Map<String, String> headers = new LinkedHashMap<>();
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            String[] parts = line.split(": ?", 2);
            headers.put(parts[0].toLowerCase(Locale.ROOT), parts[1]);
        }
        return new Head(status, headers);
    }

    ByteString readBody(Head head) throws IOException {
        if ("chunked".equals(head.headers.get("transfer-encoding"))) {
            ByteString body = ByteString.EMPTY;
            for (int size = Integer.parseInt(readLine(), 16); size > 0; size = Integer.parseInt(readLine(), 16)) {
                body = body.concat(ByteString.copyFrom(in.readNBytes(size)));
                readLine();
            }
            readLine();
            return body;
        }
        return ByteString.copyFrom(
                in.readNBytes(Integer.parseInt(head.headers.getOrDefault("content-length", "0"))));
    }

    /** Reads the next frame of a streamed body, which is either chunked or delimited by the end of the connection. */
    Frame readFrame(ChunkedBody body) throws IOException {
        byte[] header = body.read(StreamFrame.HEADER_BYTES);
        int length = ByteBuffer.wrap(header, 1, 4).getInt();
        return new Frame(header[0], ByteString.copyFrom(body.read(length)));
    }

    ChunkedBody streamBody(Head head) {
        return new ChunkedBody("chunked".equals(head.headers.get("transfer-encoding")));
    }

    /** Reads a body whose length is not known in advance. */
    final class ChunkedBody {
        private final boolean chunked;
        private int remainingInChunk;
        private boolean started;

        private ChunkedBody(boolean chunked) {
            this.chunked = chunked;
        }

        /** Returns true if the body ends cleanly after the bytes read so far. */
        boolean isAtEnd() throws IOException {
            return chunked ? remainingInChunk == 0 && readChunkSize() == 0 : in.read() < 0;
        }

        /**
         * Reads the size of the next chunk. The previous chunk's trailing CRLF is read only now, because it may arrive
         * with the next chunk.
         */
        private int readChunkSize() throws IOException {
            if (started) {
                readLine();
            }
            started = true;
            return Integer.parseInt(readLine(), 16);
        }

        byte[] read(int count) throws IOException {
            if (!chunked) {
                return in.readNBytes(count);
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            while (bytes.size() < count) {
                if (remainingInChunk == 0) {
                    remainingInChunk = readChunkSize();
                    if (remainingInChunk == 0) {
                        throw new IOException("the body ended");
                    }
                }
                byte[] part = in.readNBytes(Math.min(remainingInChunk, count - bytes.size()));
                bytes.writeBytes(part);
                remainingInChunk -= part.length;
            }
            return bytes.toByteArray();
        }
    }

    private String readLine() throws IOException {
        ByteArrayOutputStream line = new ByteArrayOutputStream();
        for (int c = in.read(); c != '\n'; c = in.read()) {
            if (c < 0) {
                throw new IOException("the connection ended");
            }
            line.write(c);
        }
        return line.toString(StandardCharsets.ISO_8859_1).stripTrailing();
    }

    /** Returns true if the server closed the connection. */
    boolean isClosedByServer() throws IOException {
        return in.read() < 0;
    }

    @Override
    public void close() throws IOException {
        connection.close();
    }
}

package dev.mure.it.https;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersEncoder;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/** HTTP/2 connections that are opened first and send their requests later, which h2load cannot do. */
final class StreamBurst implements AutoCloseable {

    private final List<SSLSocket> sockets = new ArrayList<>();

    /** Opens a connection to localhost, and waits for the server's settings. */
    void connect(SSLContext tls, int port) throws IOException {
        SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port);
        sockets.add(socket);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setServerNames(List.of(new SNIHostName("localhost")));
        parameters.setApplicationProtocols(new String[]{"h2"});
        socket.setSSLParameters(parameters);
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
        ByteBuf preface = Unpooled.buffer().writeBytes(Http2CodecUtil.connectionPrefaceBuf());
        Http2CodecUtil.writeFrameHeader(preface, 0, Http2FrameTypes.SETTINGS, new Http2Flags(), 0);
        socket.getOutputStream().write(ByteBufUtil.getBytes(preface));
        skipTo(Http2FrameTypes.SETTINGS, socket);
    }

    /** Sends the request on as many streams of each connection. Header fields that repeat are sent by reference. */
    void send(Http2Headers request, int streams) throws IOException, Http2Exception {
        ByteBuf frames = Unpooled.buffer();
        try (DefaultHttp2HeadersEncoder encoder =
                new DefaultHttp2HeadersEncoder(Http2HeadersEncoder.NEVER_SENSITIVE, true)) {
            for (int id = 1; id < 2 * streams; id += 2) {
                ByteBuf block = Unpooled.buffer();
                encoder.encodeHeaders(id, request, block);
                Http2CodecUtil.writeFrameHeader(frames, block.readableBytes(), Http2FrameTypes.HEADERS,
                        new Http2Flags().endOfHeaders(true).endOfStream(true), id);
                frames.writeBytes(block);
            }
        }
        Http2CodecUtil.writeFrameHeader(frames, Long.BYTES, Http2FrameTypes.PING, new Http2Flags(), 0);
        frames.writeLong(0);
        for (SSLSocket socket : sockets) {
            socket.getOutputStream().write(ByteBufUtil.getBytes(frames));
        }
    }

    /** Waits until the server has either closed each connection, or answered the ping that follows its requests. */
    void awaitProcessed() throws IOException {
        for (SSLSocket socket : sockets) {
            try {
                skipTo(Http2FrameTypes.PING, socket);
            } catch (EOFException | SocketException | SSLException e) {
                // An overloaded server may close the connection.
            }
        }
    }

    /** Reads frames up to and including the first one of this type. */
    private static void skipTo(byte type, SSLSocket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        int lengthAndType;
        do {
            lengthAndType = in.readInt();
            in.skipNBytes(Http2CodecUtil.FRAME_HEADER_LENGTH - Integer.BYTES + (lengthAndType >>> Byte.SIZE));
        } while ((byte) lengthAndType != type);
    }

    @Override
    public void close() throws IOException {
        for (SSLSocket socket : sockets) {
            socket.close();
        }
    }
}

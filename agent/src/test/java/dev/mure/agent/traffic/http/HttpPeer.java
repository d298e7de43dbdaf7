package dev.mure.agent.traffic.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2ResetFrame;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamChannelOption;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * A client or a task on one connection, with HTTP/1.1 or HTTP/2 and one request at a time. It blocks, and touches its
 * socket only when told to, so that a test decides what is read and when.
 */
final class HttpPeer {
    private static final int READ_BYTES = 16 << 10;
    /** As large as those of browsers, so that a slow reader fills the socket first. */
    private static final int WINDOW_BYTES = 16 << 20;

    final Socket socket;
    final boolean http2;
    private final EmbeddedChannel codec = new EmbeddedChannel();
    private final Queue<Object> received = new ArrayDeque<>();
    /** The latest stream, or with HTTP/1.1 the connection. */
    private Channel exchange = codec;

    private HttpPeer(Socket socket, boolean http2, boolean server) {
        this.socket = socket;
        this.http2 = http2;
        codec.config().setAllocator(new UnpooledByteBufAllocator(false, true));
        if (http2) {
            codec.pipeline().addLast(
                    (server ? Http2FrameCodecBuilder.forServer() : Http2FrameCodecBuilder.forClient())
                            .initialSettings(Http2Settings.defaultSettings().initialWindowSize(WINDOW_BYTES))
                            .encoderEnforceMaxRstFramesPerWindow(0, 0).decoderEnforceMaxRstFramesPerWindow(0, 0)
                            .decoderEnforceMaxConsecutiveEmptyDataFrames(0).build(),
                    new Http2MultiplexHandler(new StreamInitializer(server)));
        } else {
            codec.pipeline().addLast(server ? new HttpServerCodec() : new HttpClientCodec(), new Receiver());
        }
    }

    static HttpPeer client(Socket socket, boolean http2) {
        return new HttpPeer(socket, http2, false);
    }

    static HttpPeer task(Socket socket, boolean http2) {
        return new HttpPeer(socket, http2, true);
    }

    /** Returns once the socket has taken the parts, or their stream has ended. */
    void send(HttpObject... parts) throws IOException {
        for (HttpObject part : parts) {
            if (http2 && part instanceof HttpRequest) {
                new Http2StreamChannelBootstrap(codec).handler(new StreamInitializer(false)).open()
                        .syncUninterruptibly();
            }
            ChannelFuture written = exchange.writeAndFlush(part);
            writeSocket();
            while (!written.isDone()) {
                readSocket();
            }
        }
    }

    /** Sends a DATA frame without content, which the codec would leave out. HTTP/1.1 has nothing like it. */
    void sendEmptyFrame() throws IOException {
        if (exchange instanceof Http2StreamChannel stream) {
            socket.getOutputStream().write(ByteBuffer.allocate(9).putInt(5, stream.stream().id()).array());
        }
    }

    /** Returns the next part of this type, and skips others. Fails if the stream or the connection ends first. */
    <T extends HttpObject> T receive(Class<T> type) throws IOException {
        while (true) {
            Object next = received.poll();
            if (next == null) {
                readSocket();
            } else if (next instanceof Http2ResetFrame && type != HttpRequest.class) {
                throw new EOFException(next.toString());
            } else if (type.isInstance(next)) {
                return type.cast(next);
            }
        }
    }

    /** Returns the body that follows this head. */
    String receiveBody(HttpObject head) throws IOException {
        StringBuilder body = new StringBuilder();
        for (HttpObject part = head; !(part instanceof LastHttpContent);) {
            HttpContent content = receive(HttpContent.class);
            body.append(content.content().toString(ISO_8859_1));
            part = content;
        }
        return body.toString();
    }

    boolean isExchangeOpen() {
        return exchange.isOpen();
    }

    /** Gives up the exchange, as a server does whose handler has panicked. */
    void abort() throws IOException {
        end(Http2Error.INTERNAL_ERROR);
    }

    /** Resets the stream with this code, or with HTTP/1.1 closes the connection. */
    void end(Http2Error code) throws IOException {
        if (http2) {
            var _ = exchange.writeAndFlush(new DefaultHttp2ResetFrame(code));
            writeSocket();
        } else {
            socket.close();
        }
    }

    /** Reads on, but never opens the latest stream's window again. */
    void withholdWindow() {
        exchange.config().setOption(Http2StreamChannelOption.AUTO_STREAM_FLOW_CONTROL, false);
    }

    private void readSocket() throws IOException {
        byte[] bytes = new byte[READ_BYTES];
        int count = socket.getInputStream().read(bytes);
        if (count < 0) {
            throw new EOFException();
        }
        codec.pipeline().fireChannelRead(Unpooled.wrappedBuffer(bytes, 0, count)).fireChannelReadComplete();
        writeSocket();
    }

    private void writeSocket() throws IOException {
        codec.runPendingTasks();
        for (ByteBuf bytes = codec.readOutbound(); bytes != null; bytes = codec.readOutbound()) {
            socket.getOutputStream().write(ByteBufUtil.getBytes(bytes));
            bytes.release();
        }
    }

    private final class StreamInitializer extends ChannelInitializer<Channel> {
        private final boolean server;

        StreamInitializer(boolean server) {
            this.server = server;
        }

        @Override
        protected void initChannel(Channel stream) {
            exchange = stream;
            received.clear();
            stream.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(server), new Receiver());
        }
    }

    /** Keeps copies on the heap, which nobody has to release. */
    private final class Receiver extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            Object part = message;
            if (message instanceof HttpContent content) {
                part = content.replace(Unpooled.wrappedBuffer(ByteBufUtil.getBytes(content.content())));
                content.release();
            }
            if (context.channel().equals(exchange)) {
                received.add(part);
            }
        }

        @Override
        public void userEventTriggered(ChannelHandlerContext context, Object event) {
            if (event instanceof Http2ResetFrame) {
                channelRead(context, event);
            }
        }
    }
}

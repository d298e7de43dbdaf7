package dev.mure.agent.traffic.http;

import dev.mure.agent.traffic.connections.CloseOnFailure;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.DuplexChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.DefaultHttp2FrameWriter;
import io.netty.handler.codec.http2.DefaultHttp2ResetFrame;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2FrameCodec;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannel;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** An HTTP/2 server without TLS that echoes the bodies of requests. It never ends its response to {@code /hold}. */
final class Http2TestTask implements AutoCloseable {

    /** The treatment of a request. */
    enum Action {
        SERVE, REFUSE_STREAM, GO_AWAY,
        /** Sends a GOAWAY that includes the request, and closes the connection. */
        CRASH
    }

    /** Applied to the next requests, each once it has arrived in full. Further requests are served. */
    final Queue<Action> script = new ConcurrentLinkedQueue<>();
    final AtomicInteger connections = new AtomicInteger();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final Channel server;

    Http2TestTask(int maxStreams) {
        server = new ServerBootstrap().group(loop).channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        connections.incrementAndGet();
                        connection.pipeline().addLast(Http2FrameCodecBuilder.forServer()
                                .initialSettings(Http2Settings.defaultSettings().maxConcurrentStreams(maxStreams))
                                .build(), new Http2MultiplexHandler(new StreamInitializer()), CloseOnFailure.INSTANCE);
                    }
                }).bind(InetAddress.getLoopbackAddress(), 0).syncUninterruptibly().channel();
    }

    InetSocketAddress address() {
        return (InetSocketAddress) server.localAddress();
    }

    private final class StreamInitializer extends ChannelInitializer<Http2StreamChannel> {
        @Override
        protected void initChannel(Http2StreamChannel stream) {
            stream.pipeline().addLast(new Http2StreamFrameToHttpObjectCodec(true), new HttpObjectAggregator(1 << 20),
                    new SimpleChannelInboundHandler<FullHttpRequest>() {
                        @Override
                        protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
                            handle(stream, request);
                        }
                    });
        }
    }

    private void handle(Http2StreamChannel stream, FullHttpRequest request) {
        int id = stream.stream().id();
        var _ = switch (Objects.requireNonNullElse(script.poll(), Action.SERVE)) {
            case SERVE -> stream.writeAndFlush(request.uri().equals("/hold")
                    ? new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK)
                    : new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK,
                            request.content().retain()));
            case REFUSE_STREAM -> stream.writeAndFlush(new DefaultHttp2ResetFrame(Http2Error.REFUSED_STREAM));
            case GO_AWAY -> goAway(stream.parent(), Math.max(0, id - 2));
            case CRASH -> goAway(stream.parent(), id);
        };
    }

    /** Bypasses the codec, which would reset the streams, and wait for them before it closes. */
    private static ChannelFuture goAway(Channel connection, int lastStreamId) {
        ChannelHandlerContext codec = connection.pipeline().context(Http2FrameCodec.class);
        ChannelFuture written = new DefaultHttp2FrameWriter().writeGoAway(codec, lastStreamId,
                Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, codec.newPromise());
        codec.flush();
        return written.addListener(_ -> {
            // Closing with unread input would send a reset, which can overtake the frame.
            var _ = ((DuplexChannel) connection).shutdownOutput();
        });
    }

    @Override
    public void close() {
        var _ = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
}

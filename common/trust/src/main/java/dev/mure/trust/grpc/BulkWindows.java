package dev.mure.trust.grpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalNettyChannelCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettySslContextChannelCredentials;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2LocalFlowController;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Enlarges the flow control windows of a limited number of calls, which gRPC's public API cannot do. A call receives at
 * most one window per round trip, but also buffers a whole window if nobody reads it. So a call gets a large window only
 * once it carries bulk data, and holds it until it ends. Thread-safe.
 */
public final class BulkWindows {

    /** The window with which a call starts. By default, gRPC would let every window grow to 8 MB. */
    public static final int SMALL_BYTES = 64 << 10;
    /** As large as Linux lets the send buffer of a TCP connection grow. */
    public static final int LARGE_BYTES = 4 << 20;

    /** More than a call can receive without being read. */
    private static final int BULK_BYTES = 2 * SMALL_BYTES;
    /** Smaller frames do not count, so that shells and short queries leave the large windows to others. */
    private static final int BULK_FRAME_BYTES = 8 << 10;
    /** By default, the sender would get no credit until half of the window has been read. */
    private static final float UPDATE_RATIO = 31f / 32;

    /** The silence before a ping, which is the shortest that gRPC allows. */
    private static final int KEEPALIVE_SECONDS = 10;
    /** A command survives a shorter stall of its manager, and must end within 30 s of a longer one. */
    private static final int PING_TIMEOUT_SECONDS = 15;

    private final Semaphore available;

    public BulkWindows(int count) {
        available = new Semaphore(count);
    }

    /** Offers large windows to the calls of a new connection whose received headers match. */
    public void install(GrpcHttp2ConnectionHandler handler, Predicate<Http2Headers> eligible) {
        handler.decoder().frameListener(new Listener(handler, eligible));
    }

    /** Opens a channel to a manager, and offers large windows to all its calls. They end if the manager hangs. */
    public ManagedChannel dial(String address, SslContext sslContext) {
        NettyChannelBuilder builder = ManagerConnection.channelBuilder(address, sslContext);
        InternalProtocolNegotiator.ClientFactory tls =
                InternalNettyChannelCredentials.toNegotiator(NettySslContextChannelCredentials.create(sslContext));
        InternalNettyChannelBuilder.setProtocolNegotiatorFactory(builder,
                () -> new ClientNegotiator(tls.newNegotiator(), this));
        return builder.flowControlWindow(SMALL_BYTES).keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS).build();
    }

    private record ClientNegotiator(ProtocolNegotiator tls, BulkWindows windows) implements ProtocolNegotiator {
        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler handler) {
            windows.install(handler, _ -> true);
            return tls.newHandler(handler);
        }

        @Override
        public AsciiString scheme() {
            return tls.scheme();
        }

        @Override
        public void close() {
            tls.close();
        }
    }

    private final class Listener extends Http2FrameListenerDecorator {
        private final Http2Connection connection;
        private final Predicate<Http2Headers> eligible;
        /** The bulk bytes that the eligible streams have received, by stream id. */
        private final Map<Integer, Long> received = new HashMap<>();
        private final Set<Integer> enlarged = new HashSet<>();

        Listener(GrpcHttp2ConnectionHandler handler, Predicate<Http2Headers> eligible) {
            super(handler.decoder().frameListener());
            this.eligible = eligible;
            connection = handler.connection();
            connection.addListener(new Http2ConnectionAdapter() {
                @Override
                public void onStreamRemoved(Http2Stream stream) {
                    received.remove(stream.id());
                    if (enlarged.remove(stream.id())) {
                        available.release();
                    }
                }
            });
        }

        @Override
        public void onHeadersRead(ChannelHandlerContext context, int id, Http2Headers headers, int dependency,
                short weight, boolean exclusive, int padding, boolean endOfStream) throws Http2Exception {
            if (!endOfStream && eligible.test(headers)) {
                received.put(id, 0L);
            }
            super.onHeadersRead(context, id, headers, dependency, weight, exclusive, padding, endOfStream);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            long bytes = data.readableBytes();
            if (bytes >= BULK_FRAME_BYTES && received.containsKey(id) && !enlarged.contains(id)
                    && received.merge(id, bytes, Long::sum) >= BULK_BYTES && available.tryAcquire()) {
                enlarged.add(id);
                enlarge(connection.connectionStream());
                enlarge(connection.stream(id));
            }
            return super.onDataRead(context, id, data, padding, endOfStream);
        }

        private void enlarge(Http2Stream stream) throws Http2Exception {
            var controller = (DefaultHttp2LocalFlowController) connection.local().flowController();
            controller.incrementWindowSize(stream, LARGE_BYTES - controller.initialWindowSize(stream));
            controller.windowUpdateRatio(stream, UPDATE_RATIO);
        }
    }
}

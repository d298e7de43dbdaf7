package dev.mure.it.https;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.StringValue;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.mure.lab.ClusterHarness;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.zip.CRC32;
import java.util.zip.CheckedInputStream;

/** The task behind the domains of {@link HttpsIT}: HTTP on target port 80, WebSocket on 81 and gRPC on 82. */
public final class BackendProgram {

    /** Responds to each message in upper case, and fails with NOT_FOUND for an empty one. */
    static final MethodDescriptor<StringValue, StringValue> SHOUT = MethodDescriptor
            .newBuilder(ProtoUtils.marshaller(StringValue.getDefaultInstance()),
                    ProtoUtils.marshaller(StringValue.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
            .setFullMethodName("test.Echo/Shout")
            .build();

    private static final int BACKLOG = 4096;

    private BackendProgram() {}

    public static void addImage(ClusterHarness cluster, String name) {
        cluster.images().add(name,
                "exec \"$JAVA\" -XX:+UseSerialGC -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED "
                        + BackendProgram.class.getName(),
                "JAVA=" + Path.of(System.getProperty("java.home"), "bin", "java"),
                "CLASSPATH=" + System.getProperty("java.class.path"));
    }

    public static void main(String[] arguments) throws IOException {
        if (System.getenv("PORT_81") != null) {
            serveOtherProtocols();
        }
        serveHttp(address(80));
    }

    private static void serveOtherProtocols() throws IOException {
        serveWebSockets(address(81));
        NettyServerBuilder.forAddress(address(82))
                .addService(ServerServiceDefinition.builder("test.Echo")
                        .addMethod(SHOUT, ServerCalls.asyncBidiStreamingCall(Shouter::new))
                        .build())
                .build()
                .start();
    }

    private static InetSocketAddress address(int targetPort) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(),
                Integer.parseInt(System.getenv().getOrDefault("PORT_" + targetPort, System.getenv("PORT"))));
    }

    private static void serveHttp(InetSocketAddress address) throws IOException {
        HttpServer server = HttpServer.create(address, BACKLOG);
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
        server.createContext("/", exchange -> {
            exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            respond(exchange, "client " + exchange.getRequestHeaders().getFirst("X-Forwarded-For"));
        });
        server.createContext("/upload", exchange -> {
            CheckedInputStream body = new CheckedInputStream(exchange.getRequestBody(), new CRC32());
            respond(exchange, body.transferTo(OutputStream.nullOutputStream()) + " " + body.getChecksum().getValue());
        });
        server.createContext("/download", exchange -> {
            Path file = Path.of(exchange.getRequestURI().getQuery());
            exchange.sendResponseHeaders(200, Files.size(file));
            try (OutputStream body = exchange.getResponseBody()) {
                Files.copy(file, body);
            }
        });
        // The stream never ends, so a proxy that buffers it would deliver nothing.
        server.createContext("/events", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write("data: first\n\n".getBytes(UTF_8));
            exchange.getResponseBody().flush();
        });
        server.createContext("/never", _ -> {});
        // Like /never, but records each request in the file that the query names.
        server.createContext("/recorded", exchange -> Files.writeString(Path.of(exchange.getRequestURI().getQuery()),
                exchange.getRequestMethod() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND));
        server.start();
    }

    private static void respond(HttpExchange exchange, String text) throws IOException {
        byte[] body = text.getBytes(UTF_8);
        boolean head = exchange.getRequestMethod().equals("HEAD");
        exchange.sendResponseHeaders(200, head ? -1 : body.length);
        try (exchange) {
            if (!head) {
                exchange.getResponseBody().write(body);
            }
        }
    }

    private static void serveWebSockets(InetSocketAddress address) {
        var _ = new ServerBootstrap().group(new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory()))
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline().addLast(new HttpServerCodec(), new HttpObjectAggregator(0),
                                new WebSocketServerProtocolHandler("/socket"), new FrameShouter());
                    }
                })
                .bind(address)
                .syncUninterruptibly();
    }

    private static final class FrameShouter extends SimpleChannelInboundHandler<TextWebSocketFrame> {

        @Override
        protected void channelRead0(ChannelHandlerContext context, TextWebSocketFrame frame) {
            var _ = context.writeAndFlush(new TextWebSocketFrame(frame.text().toUpperCase(Locale.ROOT)));
        }
    }

    private record Shouter(StreamObserver<StringValue> responses) implements StreamObserver<StringValue> {

        @Override
        public void onNext(StringValue message) {
            if (message.getValue().isEmpty()) {
                responses.onError(Status.NOT_FOUND.withDescription("nothing to shout").asException());
            } else {
                responses.onNext(StringValue.of(message.getValue().toUpperCase(Locale.ROOT)));
            }
        }

        @Override
        public void onError(Throwable cause) {
            // The client has cancelled the call.
        }

        @Override
        public void onCompleted() {
            responses.onCompleted();
        }
    }
}

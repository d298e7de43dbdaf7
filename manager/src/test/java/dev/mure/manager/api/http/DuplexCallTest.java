package dev.mure.manager.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.mure.manager.state.limits.HttpTimeouts;
import dev.mure.v1.TaskOutput;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DuplexCallTest {

    private static final MethodDescriptor.Marshaller<Message> MESSAGES =
            ProtoUtils.marshaller(TaskOutput.getDefaultInstance());
    private static final MethodDescriptor<Message, Message> METHOD = MethodDescriptor.newBuilder(MESSAGES, MESSAGES)
            .setType(MethodDescriptor.MethodType.BIDI_STREAMING).setFullMethodName("Test/Call").build();

    @TempDir
    Path directory;

    private final CountDownLatch inputArrived = new CountDownLatch(1);

    /** Otherwise the later pings would stay unread, and the connection of a slow reader would count as idle. */
    @Test
    void readsOnAfterAPingWhileTheClientTakesNoOutput() throws Exception {
        Path socket = directory.resolve("mure.sock");
        Server service = InProcessServerBuilder.forName(socket.toString()).addService(ServerServiceDefinition
                .builder("Test").addMethod(METHOD, ServerCalls.asyncBidiStreamingCall(this::flood)).build())
                .build().start();
        ManagedChannel channel = InProcessChannelBuilder.forName(socket.toString()).build();
        try (HttpApiServer server = new HttpApiServer(new HttpApiServer.Socket(socket, Optional.empty()),
                Optional.empty(), HttpTimeouts.DEFAULT, List.of(upgradeTo(channel)))) {
            server.start();
            try (RawHttp client = new RawHttp(UnixDomainSocketAddress.of(socket))) {
                client.send("POST", "/", "", new byte[0], "Connection: Upgrade", "Upgrade: " + DuplexCall.PROTOCOL);
                assertThat(client.streamBody(client.readHead()).read(1)).containsExactly(StreamFrame.MESSAGE);

                client.writeRaw(emptyFrame(StreamFrame.PING) + emptyFrame(StreamFrame.MESSAGE));

                assertThat(inputArrived.await(20, TimeUnit.SECONDS)).isTrue();
            }
        } finally {
            channel.shutdownNow();
            service.shutdownNow();
        }
    }

    /** Sends a message that is larger than the socket's buffer. */
    private StreamObserver<Message> flood(StreamObserver<Message> output) {
        output.onNext(TaskOutput.newBuilder().setData(ByteString.copyFrom(new byte[3 << 20])).build());
        return new StreamObserver<>() {
            @Override
            public void onNext(Message input) {
                inputArrived.countDown();
            }

            @Override
            public void onError(Throwable cause) {}

            @Override
            public void onCompleted() {}
        };
    }

    private static Handler upgradeTo(Channel channel) {
        return new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                DuplexCall.open(request, response, callback, Runnable::run, MessageCodec.PROTO, channel, METHOD);
                return true;
            }
        };
    }

    private static String emptyFrame(byte flags) {
        return new String(StreamFrame.of(flags, new byte[0]).array(), StandardCharsets.ISO_8859_1);
    }
}

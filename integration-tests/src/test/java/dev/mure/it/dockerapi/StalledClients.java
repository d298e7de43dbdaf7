package dev.mure.it.dockerapi;

import com.google.protobuf.Message;
import dev.mure.lab.ManagerNode;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Clients of one manager that send requests and never read the responses. */
final class StalledClients implements AutoCloseable {

    private final ManagerNode manager;
    private final List<SocketChannel> sockets = new ArrayList<>();
    private final List<ManagedChannel> channels = new ArrayList<>();

    StalledClients(ManagerNode manager) {
        this.manager = manager;
    }

    void get(int connections, String path) throws IOException {
        send(connections, "GET " + path + " HTTP/1.1\r\nHost: mure\r\n\r\n", new byte[0]);
    }

    void post(int connections, String method, String contentType, byte[] body) throws IOException {
        send(connections, "POST /mure.v1.Control/" + method + " HTTP/1.1\r\nHost: mure\r\nContent-Type: " + contentType
                + "\r\nContent-Length: " + body.length + "\r\n\r\n", body);
    }

    private void send(int connections, String head, byte[] body) throws IOException {
        for (int i = 0; i < connections; i++) {
            SocketChannel socket = SocketChannel.open(UnixDomainSocketAddress.of(manager.socket()));
            sockets.add(socket);
            socket.write(new ByteBuffer[]{StandardCharsets.US_ASCII.encode(head), ByteBuffer.wrap(body)});
        }
    }

    /** Starts gRPC calls that request no message, so that flow control holds their responses in the manager. */
    <Q extends Message, R> void call(Path certificate, int connections, int callsEach, MethodDescriptor<Q, R> method,
            Q request) throws IOException {
        for (int i = 0; i < connections; i++) {
            ManagedChannel channel = connect(certificate);
            for (int j = 0; j < callsEach; j++) {
                ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
                call.start(new ClientCall.Listener<>() {}, new Metadata());
                call.sendMessage(request);
                call.halfClose();
            }
        }
    }

    /** Opens a gRPC connection, which is closed with the others. */
    ManagedChannel connect(Path certificate) throws IOException {
        String pem = Files.readString(certificate);
        List<String> chain = blocks(pem, "CERTIFICATE");
        ChannelCredentials credentials = TlsChannelCredentials.newBuilder()
                .keyManager(stream(chain.subList(0, 1)), stream(blocks(pem, "PRIVATE KEY")))
                .trustManager(stream(chain.subList(1, chain.size())))
                .build();
        ManagedChannel channel = Grpc.newChannelBuilder(manager.address(), credentials)
                .overrideAuthority("mure-manager").maxInboundMessageSize(16 << 20).directExecutor().disableRetry()
                .build();
        channels.add(channel);
        return channel;
    }

    private static List<String> blocks(String pem, String type) {
        return Pattern.compile("-----BEGIN " + type + "-----[^-]*-----END " + type + "-----").matcher(pem).results()
                .map(MatchResult::group).toList();
    }

    private static InputStream stream(List<String> blocks) {
        return new ByteArrayInputStream(String.join("\n", blocks).getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void close() throws IOException {
        channels.forEach(ManagedChannel::shutdownNow);
        for (SocketChannel socket : sockets) {
            socket.close();
        }
    }
}

package dev.mure.cli.command.ui;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.mure.cli.connect.ControlApiException;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ControlStreams;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CommandException;
import dev.mure.client.transport.Code;
import dev.mure.client.transport.ConnectCall;
import dev.mure.client.transport.RpcException;
import dev.mure.v1.RequestId;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Proxies Control API calls to any manager that responds. Only the body of a request is forwarded. */
final class ControlProxy {
    private final ControlClient client;

    ControlProxy(ControlClient client) {
        this.client = client;
    }

    void serve(UiExchange exchange) throws IOException {
        String path = exchange.path();
        MethodDescriptor method = path.startsWith(ConnectCall.PATH_PREFIX)
                ? RequestId.getDescriptor().getFile().findServiceByName("Control")
                        .findMethodByName(path.substring(ConnectCall.PATH_PREFIX.length()))
                : null;
        if (method == null || method.isClientStreaming()) {
            throw new ControlApiException(Code.UNIMPLEMENTED, "this method is not available to the web UI");
        }
        byte[] body = exchange.body();
        if (!method.isServerStreaming()) {
            exchange.respond(client.proxy(method, body));
            return;
        }
        byte[] request = Arrays.copyOfRange(body, Math.min(ConnectCall.ENVELOPE_BYTES, body.length), body.length);
        // The page asks for another manager if one keeps rejecting the call.
        boolean skipPreferred = !exchange.parameters("elsewhere").isEmpty();
        try (MessageStream<ByteString> stream = client.streams().proxy(method.getName(), request, skipPreferred)) {
            exchange.stream(() -> next(stream, method.getName()), stream);
        }
    }

    /**
     * Requests the overview once. Otherwise cold code, here and in the manager, delays the first overview of a large
     * cluster.
     */
    void warmUp() {
        try (MessageStream<ByteString> stream =
                client.streams().proxy("WatchCluster", UiExchange.json(Map.of()), false)) {
            byte[] _ = next(stream, "WatchCluster");
        } catch (CommandException e) {
            // The page reports the error if it persists.
        }
    }

    private static byte @Nullable [] next(MessageStream<ByteString> stream, String method) {
        try {
            ByteString message = stream.next(ControlStreams.idleTimeout(method));
            return message == null ? null : message.toByteArray();
        } catch (IOException e) {
            throw new ControlApiException(Code.UNAVAILABLE, e instanceof RpcException
                    ? String.valueOf(e.getMessage())
                    : "lost the connection to the manager: " + e.getMessage());
        }
    }
}

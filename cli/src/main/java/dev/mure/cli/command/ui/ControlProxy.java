package dev.mure.cli.command.ui;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.MethodDescriptor;
import dev.mure.cli.connect.Code;
import dev.mure.cli.connect.ControlClient;
import dev.mure.cli.connect.ControlException;
import dev.mure.cli.connect.MessageStream;
import dev.mure.cli.process.CommandException;
import dev.mure.v1.RequestId;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Proxies Control API calls to any manager that responds. Only the body of a request is forwarded. */
final class ControlProxy {
    private static final String PATH = "/mure.v1.Control/";
    /** Size of the flags and length that precede each message of a stream. */
    private static final int PREFIX_BYTES = 5;
    /**
     * Maximum idle time of a stream, needed because a peer that vanishes sends no notice. The page reopens a log stream
     * that times out.
     */
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(1);

    private final ControlClient client;

    ControlProxy(ControlClient client) {
        this.client = client;
    }

    void serve(UiExchange exchange) throws IOException {
        String path = exchange.path();
        MethodDescriptor method = path.startsWith(PATH)
                ? RequestId.getDescriptor().getFile().findServiceByName("Control")
                        .findMethodByName(path.substring(PATH.length()))
                : null;
        if (method == null || method.isClientStreaming()) {
            throw new ControlException(Code.UNIMPLEMENTED, "this method is not available to the web UI");
        }
        byte[] body = exchange.body();
        if (!method.isServerStreaming()) {
            exchange.respond(client.passOn(method, body));
            return;
        }
        byte[] request = Arrays.copyOfRange(body, Math.min(PREFIX_BYTES, body.length), body.length);
        // Only the page can detect that its manager is unresponsive or partitioned from the others.
        int firstAttempt = exchange.parameters("elsewhere").isEmpty() ? 0 : 1;
        try (MessageStream<ByteString> stream = open(method.getName(), request, firstAttempt)) {
            exchange.stream(() -> next(stream), stream);
        }
    }

    /**
     * Requests the overview once. Otherwise cold code, here and in the manager, delays the first overview of a large
     * cluster.
     */
    void warmUp() {
        try (MessageStream<ByteString> stream = open("WatchCluster", UiJson.of(_ -> {}), 0)) {
            byte[] _ = next(stream);
        } catch (IOException | CommandException e) {
            // The page reports the error if it persists.
        }
    }

    private MessageStream<ByteString> open(String method, byte[] request, int firstAttempt) {
        String error = "no response";
        boolean anyResponded = false;
        for (int attempt = firstAttempt; attempt < firstAttempt + client.managerCount(); attempt++) {
            try {
                return client.streams().passOn(method, request, attempt);
            } catch (IOException e) {
                // Prefer the error from a live manager to the connection error from a dead one.
                boolean responded = e.getCause() instanceof ControlException;
                if (responded || (!anyResponded && client.managerCount() == 1)) {
                    error = String.valueOf(e.getMessage());
                }
                anyResponded |= responded;
            }
        }
        throw new ControlException(Code.UNAVAILABLE,
                anyResponded ? error : "cannot reach a manager at " + client.addresses() + ": " + error);
    }

    private static byte @Nullable [] next(MessageStream<ByteString> stream) {
        try {
            ByteString message = stream.next(IDLE_TIMEOUT);
            return message == null ? null : message.toByteArray();
        } catch (IOException e) {
            throw new ControlException(Code.UNAVAILABLE, e.getCause() instanceof ControlException
                    ? String.valueOf(e.getMessage())
                    : "lost the connection to the manager: " + e.getMessage());
        }
    }
}

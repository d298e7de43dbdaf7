package dev.mure.cli.connect;

import dev.mure.cli.process.CommandException;
import dev.mure.cli.testing.FakeTime;
import dev.mure.cli.testing.StubHttpManager;
import dev.mure.testing.Fuzz;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.WatchServiceRequest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The server at an address may not be a manager, and may send anything. */
@Timeout(600)
@Tag("random")
class ResponseFuzzTest {

    @TempDir
    Path directory;

    private final AtomicReference<byte[]> response = new AtomicReference<>(new byte[0]);
    private StubHttpManager manager;

    @BeforeEach
    void open() throws IOException {
        manager = StubHttpManager.onUnixSocket(directory.resolve("s"));
        StubHttpManager.Response fuzzed = (out, _) -> out.write(response.get());
        manager.respond("ListServices", fuzzed).respond("WatchService", fuzzed);
    }

    @AfterEach
    void close() throws IOException {
        manager.close();
    }

    private ControlClient client() {
        return new ControlClient(List.of(new Endpoint.UnixSocket(directory.resolve("s"))), new FakeTime());
    }

    private static byte[] recorded(StubHttpManager.Response answer) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        answer.send(bytes, InputStream.nullInputStream());
        return bytes.toByteArray();
    }

    @Test
    void unaryResponses() throws IOException {
        ListServicesResponse services = ListServicesResponse.newBuilder().setIndex(7).build();
        List<byte[]> seeds = List.of(recorded(StubHttpManager.ok(services)),
                recorded(StubHttpManager.okInChunks(services)),
                recorded(StubHttpManager.error(404, "not_found", "no")), recorded(StubHttpManager.quorumLost("lost")),
                "SSH-2.0-OpenSSH_9.2\r\n".getBytes(StandardCharsets.US_ASCII));
        Fuzz.allowing(CommandException.class).fuzzBytes(seeds, Fuzz.runs() / 10, bytes -> {
            response.set(bytes);
            client().call(ListServicesRequest.getDefaultInstance(), ListServicesResponse.getDefaultInstance());
        });
    }

    @Test
    void streams() throws IOException {
        List<byte[]> seeds = List.of(
                recorded(StubHttpManager.stream(List.of(ServiceProgress.newBuilder().setIndex(7).build()), "{}")),
                recorded(StubHttpManager.stream(List.of(), "{\"error\":{\"code\":\"not_found\",\"message\":\"no\"}}")));
        Fuzz.allowing(CommandException.class, IOException.class).fuzzBytes(seeds, Fuzz.runs() / 10, bytes -> {
            response.set(bytes);
            ControlClient client = client();
            try (MessageStream<ServiceProgress> stream = client.streams().open(WatchServiceRequest.getDefaultInstance(),
                    ServiceProgress.getDefaultInstance(), client.newRetries(ControlClient.DEFAULT_BUDGET))) {
                ServiceProgress next;
                do {
                    next = stream.next(Duration.ofSeconds(4));
                } while (next != null);
            }
        });
    }
}

package dev.mure.manager.api.http;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import dev.mure.manager.api.common.RandomMessages;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.testing.Fuzz;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.ListTasksRequest;
import dev.mure.v1.UpdateServiceRequest;
import io.grpc.StatusException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fuzzes the parsers of HTTP request bodies. */
@Timeout(600)
@Tag("random")
class JsonFuzzTest {

    private static final List<Message> PROTOTYPES = List.of(CreateServiceRequest.getDefaultInstance(),
            UpdateServiceRequest.getDefaultInstance(), ListTasksRequest.getDefaultInstance());

    @Test
    void survivesMalformedJson() throws IOException {
        List<String> seeds =
                new ArrayList<>(List.of("{}", "{\"spec\":{\"name\":\"web\",\"update\":{\"delay\":\"1.5s\"}}}",
                        "{\"specVersion\":\"18446744073709551615\",\"ifRevision\":7}", "{\"specVersion\":1e3}",
                        JsonFormat.printer()
                                .print(CreateServiceRequest.newBuilder()
                                        .setSpec(SpecSamples.redis("web", "redis:3.0.6")))));
        for (int i = 0; i < 5; i++) {
            seeds.add(toJson(new RandomMessages(Fuzz.random(i)).generate(CreateServiceRequest.getDefaultInstance())));
        }
        int[] run = {0};
        Fuzz.allowing(IOException.class).fuzzStrings(seeds,
                text -> MessageCodec.JSON.parse(text.getBytes(StandardCharsets.UTF_8),
                        PROTOTYPES.get(run[0]++ % PROTOTYPES.size())));
    }

    private static String toJson(Message message) {
        try {
            return JsonFormat.printer().print(message);
        } catch (IOException | IllegalArgumentException e) {
            // The random message has an out-of-range timestamp or duration.
            return "{}";
        }
    }

    @Test
    void survivesMalformedProtobuf() {
        List<byte[]> seeds = new ArrayList<>();
        for (Message prototype : PROTOTYPES) {
            seeds.add(new RandomMessages(Fuzz.random(1)).generate(prototype).toByteArray());
        }
        Fuzz.allowing(IOException.class).fuzzBytes(seeds,
                bytes -> MessageCodec.PROTO.parse(bytes, PROTOTYPES.getFirst()));
    }

    @Test
    void survivesMalformedEnvelopes() {
        List<byte[]> seeds = List.of(StreamFrame.of(StreamFrame.MESSAGE, new byte[]{1, 2, 3}).array(), new byte[0]);
        Fuzz.allowing(StatusException.class).fuzzBytes(seeds, RequestBody::unwrapSingleMessage);
    }
}

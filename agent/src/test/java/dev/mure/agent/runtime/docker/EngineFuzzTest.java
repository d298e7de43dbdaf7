package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.runtime.docker.engine.EngineConnection;
import dev.mure.agent.runtime.docker.images.ImagePuller;
import dev.mure.node.registry.ImageName;
import dev.mure.testing.Fuzz;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Fuzzes the parsers of responses from an engine, or from any other server at its address. */
@Timeout(600)
@Tag("random")
class EngineFuzzTest {

    private static byte[] frame(int stream, int length, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(8 + bytes.length).putInt(stream << 24).putInt(length).put(bytes).array();
    }

    @Test
    void logFrames() {
        Fuzz.allowing(IOException.class).fuzzBytes(List.of(frame(1, 5, "hello"), frame(2, 3, "é\n"), new byte[0]),
                bytes -> LogFrameDecoder.lines(new ByteArrayInputStream(bytes)));
    }

    @Test
    void aFrameWithAnExcessiveLengthYieldsTheAvailableText() throws IOException {
        assertThat(LogFrameDecoder.lines(new ByteArrayInputStream(frame(1, Integer.MAX_VALUE, "hello\nyou"))))
                .containsExactly("hello", "you");
        assertThat(LogFrameDecoder.lines(new ByteArrayInputStream(frame(1, -1, "hello")))).containsExactly("hello");
    }

    @Test
    void events() {
        List<String> seeds =
                List.of("{\"status\":\"health_status: healthy\",\"Actor\":{\"ID\":\"abc\",\"Attributes\":{}}}",
                        "{\"Actor\":{\"ID\":[\"abc\"]}}", "{\"Actor\":{\"ID\":null}}", "[]");
        Fuzz.allowing().fuzzStrings(seeds, ContainerEvents::actorId);
        assertThat(ContainerEvents.actorId(seeds.getFirst())).isEqualTo("abc");
        seeds.subList(1, seeds.size()).forEach(event -> assertThat(ContainerEvents.actorId(event)).isEmpty());
    }

    @Test
    void pullProgress() {
        List<String> seeds = List.of("{\"status\":\"Pulling\"}\n{\"status\":\"Done\"}",
                "{\"error\":\"no such image\",\"errorDetail\":{\"message\":\"x\"}}", "{\"error\":{\"message\":\"x\"}}",
                "{\"error\":null}");
        Fuzz.allowing(IOException.class).fuzzStrings(seeds,
                text -> ImagePuller.lastError(new StringReader(text), new AtomicLong()));
    }

    @Test
    void errors() {
        List<String> seeds = List.of("{\"message\":\"no such container\"}", "Status 404: {\"message\":\"x\"}",
                "{\"message\":[]}", "{\"message\":null}", "");
        Fuzz.allowing().fuzzStrings(seeds, text -> EngineConnection.parseError(404, text));
    }

    @Test
    void imageNames() {
        Fuzz.allowing().fuzzStrings(
                List.of("redis:3.0.6", "host:5000/a/b@sha256:" + "0".repeat(64), "library/redis", "a:b:c@d@e"),
                ImageName::parse);
    }
}

package dev.mure.agent.runtime.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.node.ChunkReader;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class ExecOutputTest {

    /** Each word is the number of a stream and its data. The pipe stays open, so waiting for more would block. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # frames,         bytes still missing, chunks of at most four bytes
            1a 1b 1c,         0,                   1abc
            1abc 1def 1ghi,   0,                   1abcd 1efgh 1i
            1a 1b 2c 2d 1e,   0,                   1ab 2cd 1e
            2a 1 2b,          0,                   2a 2b
            1a 1bc,           1,                   1ab
            1a 1bc,           2,                   1a
            1a 1bc,           3,                   1a
            """)
    void joinsTheFramesOfOneStreamThatHaveArrived(String frames, int missing, String chunks) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(100);
        for (String frame : frames.split(" ", -1)) {
            bytes.putInt((frame.charAt(0) - '0') << 24).putInt(frame.length() - 1)
                    .put(StandardCharsets.US_ASCII.encode(frame.substring(1)));
        }
        try (PipedOutputStream engine = new PipedOutputStream();
                PipedInputStream in = new PipedInputStream(engine)) {
            engine.write(bytes.array(), 0, bytes.position() - missing);
            ExecOutput output = new ExecOutput(in, false);
            ChunkReader reader = new ChunkReader(output);

            for (String chunk : chunks.split(" ", -1)) {
                String data = StandardCharsets.US_ASCII.decode(reader.read(4)).toString();
                assertThat((output.isStderr() ? "2" : "1") + data).isEqualTo(chunk);
            }
        }
    }
}

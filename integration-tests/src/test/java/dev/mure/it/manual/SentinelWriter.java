package dev.mure.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import dev.mure.it.cluster.CommandWaits;
import dev.mure.it.docker.DockerEngine;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;

/** A client of the manual's Redis with Sentinel that writes 50 times a second, and counts what is acknowledged. */
public final class SentinelWriter implements AutoCloseable {

    /**
     * @param lost acknowledged writes that the primary lacks at the end
     * @param handovers how often the next write was acknowledged by another member
     */
    public record Result(int acknowledged, int lost, int handovers, double longestGapSeconds) {}

    private final Process process;
    private final BufferedReader output;

    /** Starts to write from the stack's task on this engine, and returns after the first acknowledgement. */
    SentinelWriter(DockerEngine engine, String container) throws IOException {
        process = new ProcessBuilder(DockerEngine.client().toString(), "--host", "unix://" + engine.socket(), "exec",
                "--interactive", container, "python3", "-c",
                Files.readString(SentinelRecipe.RESOURCES.resolve("writer.py"))).redirectErrorStream(true).start();
        output = process.inputReader();
        assertThat(readLine()).isEqualTo("writing");
    }

    /** Stops after one more acknowledged write, so that a gap at the end counts too. */
    public Result stop() throws IOException {
        process.getOutputStream().close();
        String line = readLine();
        assertThat(line).startsWith("{");
        return new Gson().fromJson(line, Result.class);
    }

    private String readLine() throws IOException {
        CommandWaits.awaiting("a write is acknowledged").until(() -> output.ready() || !process.isAlive());
        return output.readLine();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}

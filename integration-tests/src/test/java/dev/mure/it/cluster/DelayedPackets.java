package dev.mure.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Delays a host's incoming packets without reordering them. The kernel's packet filter queues them to a small helper
 * program. This requires a C compiler but not netem, which many kernels lack.
 */
final class DelayedPackets implements AutoCloseable {

    private final Process program;

    private DelayedPackets(Process program) {
        this.program = program;
    }

    /** Returns true if the helper program can be compiled. */
    static boolean isPossible() {
        return Program.PATH.isPresent();
    }

    /**
     * Starts the helper and waits until it is ready for packets from netfilter queue 0.
     *
     * @param launcher the command prefix that runs a program on the host
     */
    static DelayedPackets start(List<String> launcher, Duration time) {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(Program.PATH.orElseThrow().toString(), Long.toString(time.toMillis())));
        try {
            Process program = new ProcessBuilder(command).redirectErrorStream(true).start();
            BufferedReader said = program.inputReader();
            assertThat(said.readLine()).as("first line of %s", command).isEqualTo("ready");
            return new DelayedPackets(program);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the helper. Packets that are still queued are lost, as on a link that is cut. */
    @Override
    public void close() {
        program.destroyForcibly().onExit().join();
    }

    /** Lazy holder, so that the helper is compiled once per JVM. */
    private static final class Program {
        static final Optional<Path> PATH = CompiledC.make("delayed-packets.c");
    }
}

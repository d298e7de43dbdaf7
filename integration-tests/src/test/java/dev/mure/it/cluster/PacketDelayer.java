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
final class PacketDelayer implements AutoCloseable {

    private final Process process;

    private PacketDelayer(Process process) {
        this.process = process;
    }

    /** Returns true if the helper program can be compiled. */
    static boolean isSupported() {
        return HelperBinary.PATH.isPresent();
    }

    /**
     * Starts the helper and waits until it is ready for packets from netfilter queue 0.
     *
     * @param launcher the command prefix that runs a program on the host
     */
    static PacketDelayer start(List<String> launcher, Duration delay) {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(HelperBinary.PATH.orElseThrow().toString(), Long.toString(delay.toMillis())));
        try {
            Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
            BufferedReader output = process.inputReader();
            assertThat(output.readLine()).as("first line of %s", command).isEqualTo("ready");
            return new PacketDelayer(process);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the helper. Packets that are still queued are lost, as on a link that is cut. */
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    /** Lazy holder, so that the helper is compiled once per JVM. */
    private static final class HelperBinary {
        static final Optional<Path> PATH = NativeCompiler.compile("delayed-packets.c");
    }
}

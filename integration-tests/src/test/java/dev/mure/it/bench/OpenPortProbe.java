package dev.mure.it.bench;

import dev.mure.lab.Network;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/** Detects when a port is open on several addresses, using a helper process on a host that can reach them. */
final class OpenPortProbe implements AutoCloseable {

    private static final long POLL_INTERVAL_NANOS = Duration.ofMillis(2).toNanos();

    private final Process process;
    private final BufferedReader output;

    private OpenPortProbe(Process process) {
        this.process = process;
        this.output = process.inputReader(StandardCharsets.US_ASCII);
    }

    static OpenPortProbe start(Network.Host host, List<String> addresses) throws IOException {
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                OpenPortProbe.class.getName()));
        command.addAll(addresses);
        return new OpenPortProbe(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }

    /**
     * Waits until the port is open on all addresses, and returns that time as a {@link System#nanoTime} of this
     * machine.
     */
    long awaitOpen(int port) throws IOException {
        process.getOutputStream().write((port + "\n").getBytes(StandardCharsets.US_ASCII));
        process.getOutputStream().flush();
        String line = output.readLine();
        if (line == null) {
            throw new IOException("the open port probe has exited");
        }
        return Long.parseLong(line);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /**
     * Reads ports from standard input, and prints the time at which each was found open on all addresses.
     *
     * @param addresses the addresses to probe
     */
    public static void main(String[] addresses) throws IOException {
        BufferedReader ports = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = ports.readLine(); line != null; line = ports.readLine()) {
            for (String address : addresses) {
                InetSocketAddress socket = new InetSocketAddress(address, Integer.parseInt(line));
                while (!isOpen(socket)) {
                    LockSupport.parkNanos(POLL_INTERVAL_NANOS);
                }
            }
            System.out.println(System.nanoTime());
        }
    }

    private static boolean isOpen(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}

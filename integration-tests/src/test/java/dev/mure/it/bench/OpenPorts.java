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

/** Finds out when ports are open at several addresses, by a program on a host that reaches them. */
final class OpenPorts implements AutoCloseable {

    private static final long PAUSE_NANOS = Duration.ofMillis(2).toNanos();

    private final Process process;
    private final BufferedReader answers;

    private OpenPorts(Process process) {
        this.process = process;
        this.answers = process.inputReader(StandardCharsets.US_ASCII);
    }

    static OpenPorts from(Network.Host host, List<String> addresses) throws IOException {
        List<String> command = new ArrayList<>(host.launcher());
        command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                OpenPorts.class.getName()));
        command.addAll(addresses);
        return new OpenPorts(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
    }

    /** Waits until it is open at all of them; answers with that moment, in this machine's {@link System#nanoTime}. */
    long awaitOpen(int port) throws IOException {
        process.getOutputStream().write((port + "\n").getBytes(StandardCharsets.US_ASCII));
        process.getOutputStream().flush();
        String moment = answers.readLine();
        if (moment == null) {
            throw new IOException("the program that looks for open ports has ended");
        }
        return Long.parseLong(moment);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    /** @param addresses where each port that is read from standard input has to be open */
    public static void main(String[] addresses) throws IOException {
        BufferedReader ports = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = ports.readLine(); line != null; line = ports.readLine()) {
            for (String address : addresses) {
                InetSocketAddress socket = new InetSocketAddress(address, Integer.parseInt(line));
                while (!isOpen(socket)) {
                    LockSupport.parkNanos(PAUSE_NANOS);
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

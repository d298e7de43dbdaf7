package dev.mure.it.traffic;

import dev.mure.it.traffic.LoadProgram.Question;
import dev.mure.lab.Network;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Requests that are sent all the time, by {@link LoadProgram} on a host of their own. */
public final class RequestLoad implements AutoCloseable {

    private final Process process;

    private RequestLoad(Process process) {
        this.process = process;
    }

    /**
     * What became of them.
     *
     * @param slowestMillis what the one that took longest took
     * @param gapMillis the longest time between two answers
     * @param losses the first ones, a line each
     */
    public record Count(int sent, int lost, long slowestMillis, long gapMillis, List<String> losses) {}

    /** Begins to ask these nodes, each with so many clients. */
    public static RequestLoad toPort(int port, Network network, List<String> nodes, int clients) {
        return of(Question.WEB, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    /** The same where a Redis answers. */
    public static RequestLoad toRedis(Network network, int port, List<String> nodes, int clients) {
        return of(Question.REDIS, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    private static List<String> addresses(int port, Network network, List<String> nodes) {
        return nodes.stream().map(node -> network.host(node).address() + ":" + port).toList();
    }

    /** Begins to ask a Redis at these addresses, HOST:PORT each, from a host. */
    static RequestLoad toRedis(Network.Host from, List<String> addresses) {
        return of(Question.REDIS, 2, from, addresses);
    }

    private static RequestLoad of(Question question, int clients, Network.Host from, List<String> addresses) {
        List<String> command = new ArrayList<>(from.launcher());
        command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                LoadProgram.class.getName(), question.name(), Integer.toString(clients)));
        command.addAll(addresses);
        try {
            return new RequestLoad(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Ends them. */
    public Count end() {
        try {
            process.getOutputStream().close();
            List<String> lines =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().toList();
            String[] numbers = lines.getFirst().split(" ");
            return new Count(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]), Long.parseLong(numbers[2]),
                    Long.parseLong(numbers[3]),
                    lines.subList(1, lines.size()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}

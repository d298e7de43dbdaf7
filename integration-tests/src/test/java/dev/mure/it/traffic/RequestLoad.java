package dev.mure.it.traffic;

import dev.mure.it.traffic.LoadProgram.RequestType;
import dev.mure.lab.Network;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A continuous stream of requests, sent by {@link LoadProgram} from a separate host. */
public final class RequestLoad implements AutoCloseable {

    /** The lock of test classes that send requests: two of them at once would starve their clusters of CPU time. */
    static final String EXCLUSIVE = "request-load";

    private final Process process;

    private RequestLoad(Process process) {
        this.process = process;
    }

    /**
     * The outcome of the requests.
     *
     * @param maxLatencyMillis the latency of the slowest request
     * @param maxGapMillis the longest time between two responses
     * @param losses the first failed requests, one line each
     */
    public record Result(int sent, int lost, long maxLatencyMillis, long maxGapMillis, List<String> losses) {}

    /** Starts sending HTTP requests to a port of the given nodes, with {@code clients} clients per node. */
    public static RequestLoad toHttp(int port, Network network, List<String> nodes, int clients) {
        return start(RequestType.WEB, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    /** Like {@link #toHttp}, but sends Redis commands. */
    public static RequestLoad toRedis(Network network, int port, List<String> nodes, int clients) {
        return start(RequestType.REDIS, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    private static List<String> addresses(int port, Network network, List<String> nodes) {
        return nodes.stream().map(node -> network.host(node).address() + ":" + port).toList();
    }

    /** Starts sending Redis commands from a host to the given HOST:PORT addresses. */
    static RequestLoad toRedis(Network.Host from, List<String> addresses) {
        return start(RequestType.REDIS, 2, from, addresses);
    }

    private static RequestLoad start(RequestType requestType, int clients, Network.Host from, List<String> addresses) {
        List<String> command = new ArrayList<>(from.launcher());
        command.addAll(List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"),
                LoadProgram.class.getName(), requestType.name(), Integer.toString(clients)));
        command.addAll(addresses);
        try {
            return new RequestLoad(new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Stops the load and returns its result. */
    public Result stop() {
        try {
            process.getOutputStream().close();
            List<String> lines =
                    new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines().toList();
            String[] numbers = lines.getFirst().split(" ");
            return new Result(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]), Long.parseLong(numbers[2]),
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

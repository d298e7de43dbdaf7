package dev.mure.it.traffic;

import dev.mure.it.traffic.LoadProgram.RequestType;
import dev.mure.lab.Network;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** A continuous stream of requests, sent by {@link LoadProgram} from a separate host. */
public final class RequestLoad implements AutoCloseable {

    /** The lock of test classes that send requests: two of them at once would starve their clusters of CPU time. */
    public static final String EXCLUSIVE = "request-load";

    private final Process process;

    private RequestLoad(Process process) {
        this.process = process;
    }

    /**
     * The outcome of the requests.
     *
     * @param maxGapMillis the longest time between two responses
     * @param slowest the slowest requests, in descending order of latency
     * @param losses the first failed requests, one line each
     */
    public record Result(int sent, int lost, long maxGapMillis, List<SlowRequest> slowest, List<String> losses) {

        /** Returns the latency of the slowest request. */
        public long maxLatencyMillis() {
            return slowest.isEmpty() ? 0 : slowest.getFirst().millis();
        }
    }

    /**
     * The timing of a request.
     *
     * @param connectMillis the part of the latency that the TCP handshake took; 0 for HTTPS
     */
    public record SlowRequest(Instant start, String address, long millis, long connectMillis) {

        String format() {
            return start + " " + address + " " + millis + " " + connectMillis;
        }

        static SlowRequest parse(String line) {
            String[] fields = line.split(" ");
            return new SlowRequest(Instant.parse(fields[0]), fields[1], Long.parseLong(fields[2]),
                    Long.parseLong(fields[3]));
        }
    }

    /** Starts sending HTTP requests to a port of the given nodes, with {@code clients} clients per node. */
    public static RequestLoad toHttp(int port, Network network, List<String> nodes, int clients) {
        return start(RequestType.WEB, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    /** Like {@link #toHttp}, but sends Redis commands. */
    public static RequestLoad toRedis(Network network, int port, List<String> nodes, int clients) {
        return start(RequestType.REDIS, clients, network.host("visitors"), addresses(port, network, nodes));
    }

    /**
     * Starts sending HTTPS requests to each node, by the name that {@link ServiceLifecycle#domain} gives it.
     *
     * @param root the certificate of the internal authority, in PEM
     * @param directory receives the files that configure the clients
     */
    static RequestLoad toHttps(Network network, List<String> nodes, String root, Path directory)
            throws IOException, GeneralSecurityException {
        Path hosts = Files.write(directory.resolve("hosts"),
                nodes.stream().map(node -> network.host(node).address() + " " + ServiceLifecycle.domain(node))
                        .toList());
        KeyStore trusted = KeyStore.getInstance("JKS");
        trusted.load(null, null);
        trusted.setCertificateEntry("root", CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(root.getBytes(StandardCharsets.US_ASCII))));
        Path trustStore = directory.resolve("trusted.jks");
        try (OutputStream out = Files.newOutputStream(trustStore)) {
            trusted.store(out, new char[0]);
        }
        return start(RequestType.HTTPS, 2, network.host("visitors"),
                nodes.stream().map(ServiceLifecycle::url).toList(),
                "-Djdk.net.hosts.file=" + hosts, "-Djavax.net.ssl.trustStore=" + trustStore);
    }

    private static List<String> addresses(int port, Network network, List<String> nodes) {
        return nodes.stream().map(node -> network.host(node).address() + ":" + port).toList();
    }

    /** Starts sending Redis commands from a host to the given HOST:PORT addresses. */
    static RequestLoad toRedis(Network.Host from, List<String> addresses) {
        return start(RequestType.REDIS, 2, from, addresses);
    }

    private static RequestLoad start(RequestType requestType, int clients, Network.Host from, List<String> addresses,
            String... jvmOptions) {
        List<String> command = new ArrayList<>(from.launcher());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(jvmOptions));
        command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp",
                System.getProperty("java.class.path"), LoadProgram.class.getName(), requestType.name(),
                Integer.toString(clients)));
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
            int firstLoss = 1 + Integer.parseInt(numbers[3]);
            return new Result(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]), Long.parseLong(numbers[2]),
                    lines.subList(1, firstLoss).stream().map(SlowRequest::parse).toList(),
                    lines.subList(firstLoss, lines.size()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}

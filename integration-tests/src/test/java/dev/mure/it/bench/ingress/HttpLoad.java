package dev.mure.it.bench.ingress;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Generates HTTP load on a port with {@code wrk}, which sends requests as fast as the server responds. */
public final class HttpLoad {

    private static final Pattern NUMBER = Pattern.compile("([0-9.]+)([a-zA-Z]*)");

    private HttpLoad() {}

    /** A workload and the metric that is measured for it. */
    public enum Workload {
        /** Megabytes per second of endless responses. */
        DOWNLOAD_MB_S(4, true, "Transfer/sec:"),
        /** Requests per second with short responses, on keep-alive connections. */
        KEPT_REQUESTS_S(32, true, "Requests/sec:"),
        /** Requests per second with short responses, with a new connection per request. */
        SINGLE_REQUESTS_S(32, false, "Requests/sec:"),
        /** Median latency of one client on a keep-alive connection. */
        LATENCY_US(1, true, "50%"),
        /** Median latency of one client, with a new connection per request. */
        SINGLE_LATENCY_US(1, false, "50%");

        private final int connections;
        private final boolean keepAlive;
        private final String line;

        Workload(int connections, boolean keepAlive, String line) {
            this.connections = connections;
            this.keepAlive = keepAlive;
            this.line = line;
        }

        public boolean isDownload() {
            return this == DOWNLOAD_MB_S;
        }

        public boolean isLowerBetter() {
            return line.equals("50%");
        }
    }

    public static double measure(Workload workload, int port, int seconds) throws IOException {
        return measure(workload, List.of(), "127.0.0.1", port, seconds);
    }

    /**
     * Runs {@code wrk} and returns the workload's metric.
     *
     * @param launcher the command prefix that runs a program on the client's host
     */
    public static double measure(Workload workload, List<String> launcher, String address, int port, int seconds)
            throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of("wrk", "--threads", "1", "--connections",
                Integer.toString(workload.connections), "--duration", seconds + "s", "--latency"));
        if (!workload.keepAlive) {
            command.addAll(List.of("--header", "Connection: close"));
        }
        command.add("http://" + address + ":" + port + "/");
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (output.contains("Socket errors") || output.contains("Non-2xx")) {
            throw new IOException(workload + " to port " + port + ": " + output);
        }
        return output.lines().map(String::strip).filter(line -> line.startsWith(workload.line))
                .map(line -> parseValue(line.substring(workload.line.length())))
                .findFirst()
                .orElseThrow(() -> new IOException(String.join(" ", command) + ": " + output));
    }

    /** Converts a number with a unit, as {@code wrk} prints it, to megabytes, microseconds or requests. */
    static double parseValue(String text) {
        Matcher matcher = NUMBER.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not a number: " + text);
        }
        double number = Double.parseDouble(matcher.group(1));
        return switch (matcher.group(2)) {
            case "GB" -> number * 1024;
            case "MB", "us", "" -> number;
            case "KB" -> number / 1024;
            case "ms", "k" -> number * 1_000;
            case "s", "M" -> number * 1_000_000;
            default -> throw new IllegalArgumentException("not a number: " + text);
        };
    }
}

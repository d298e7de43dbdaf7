package dev.mure.it.bench;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** HTTP requests to a port, sent by the program wrk as fast as they are answered. */
final class HttpLoad {

    private static final Pattern NUMBER = Pattern.compile("([0-9.]+)([a-zA-Z]*)");

    private HttpLoad() {}

    /** What is asked for, and what is measured of it. */
    enum Kind {
        /** Megabytes per second of answers that have no end. */
        DOWNLOAD_MB_S(4, true, "Transfer/sec:"),
        /** Short answers on connections that are kept. */
        KEPT_REQUESTS_S(32, true, "Requests/sec:"),
        /** Short answers, each on a connection of its own. */
        SINGLE_REQUESTS_S(32, false, "Requests/sec:"),
        /** Of one client on a connection that is kept, the median. */
        LATENCY_US(1, true, "50%"),
        /** The same on a connection for each request. */
        SINGLE_LATENCY_US(1, false, "50%");

        private final int connections;
        private final boolean kept;
        private final String line;

        Kind(int connections, boolean kept, String line) {
            this.connections = connections;
            this.kept = kept;
            this.line = line;
        }

        boolean isLong() {
            return this == DOWNLOAD_MB_S;
        }

        boolean isBetterWhenLess() {
            return line.equals("50%");
        }
    }

    static double measure(Kind kind, int port, int seconds) throws IOException {
        return measure(kind, List.of(), "127.0.0.1", port, seconds);
    }

    /** @param launcher of the host that calls */
    static double measure(Kind kind, List<String> launcher, String address, int port, int seconds)
            throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of("wrk", "--threads", "1", "--connections",
                Integer.toString(kind.connections), "--duration", seconds + "s", "--latency"));
        if (!kind.kept) {
            command.addAll(List.of("--header", "Connection: close"));
        }
        command.add("http://" + address + ":" + port + "/");
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (said.contains("Socket errors") || said.contains("Non-2xx")) {
            throw new IOException(kind + " to port " + port + ": " + said);
        }
        return said.lines().map(String::strip).filter(line -> line.startsWith(kind.line))
                .map(line -> value(line.substring(kind.line.length())))
                .findFirst()
                .orElseThrow(() -> new IOException(String.join(" ", command) + ": " + said));
    }

    /** In megabytes, microseconds or requests. */
    static double value(String text) {
        Matcher matcher = NUMBER.matcher(text.strip());
        if (!matcher.matches()) {
            throw new IllegalArgumentException("not a figure: " + text);
        }
        double number = Double.parseDouble(matcher.group(1));
        return switch (matcher.group(2)) {
            case "GB" -> number * 1024;
            case "MB", "us", "" -> number;
            case "KB" -> number / 1024;
            case "ms", "k" -> number * 1_000;
            case "s", "M" -> number * 1_000_000;
            default -> throw new IllegalArgumentException("not a figure: " + text);
        };
    }
}

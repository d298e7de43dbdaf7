package dev.mure.cli.command.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mure.cli.process.TimeSource;
import dev.mure.node.template.GoDuration;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Continuously sends HTTP requests to a published port, each on a new connection, and counts those that fail. */
final class LoadGenerator {
    private static final Duration PAUSE = Duration.ofMillis(10);
    private static final Duration USUAL_LIMIT = Duration.ofSeconds(30);
    private static final byte[] REQUEST =
            "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".getBytes(US_ASCII);
    private static final String STATUS_BEGIN = "HTTP/1.1 200";

    private final int port;
    private final Duration limit;
    private final Thread thread = Thread.ofPlatform().daemon().name("mure-load").unstarted(this::send);
    private volatile boolean ended;
    private int sent;
    private int lost;
    private String firstLoss = "";

    private LoadGenerator(int port, Duration limit) {
        this.port = port;
        this.limit = limit;
    }

    static LoadGenerator begin(int port) {
        return begin(port, USUAL_LIMIT);
    }

    /**
     * Starts sending requests.
     *
     * @param timeout the maximum time for one request, until the end of its response
     */
    static LoadGenerator begin(int port, Duration limit) {
        LoadGenerator load = new LoadGenerator(port, limit);
        load.thread.start();
        return load;
    }

    private void send() {
        do {
            count(request());
            TimeSource.SYSTEM.pause(PAUSE);
        } while (!ended);
    }

    /**
     * Sends one request and returns its error, if any. The nodes of one host share the port: the first agent to listen
     * serves it for all.
     */
    private Optional<String> request() {
        Socket socket = new Socket();
        // A socket timeout would apply to each read, and so let a response last forever.
        CompletableFuture<Void> answered =
                new CompletableFuture<Void>().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
        var _ = answered.whenComplete((_, _) -> close(socket));
        try {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            socket.getOutputStream().write(REQUEST);
            InputStream answer = socket.getInputStream();
            String status = new String(answer.readNBytes(STATUS_BEGIN.length()), US_ASCII);
            answer.transferTo(OutputStream.nullOutputStream());
            if (!status.matches("HTTP/1\\.[01] [0-9]{3}")) {
                return Optional.of("no answer in HTTP");
            }
            return status.matches(".* [23]..") ? Optional.empty() : Optional.of(status);
        } catch (IOException e) {
            return Optional.of(answered.isDone()
                    ? "no whole answer within " + GoDuration.print(limit)
                    : String.valueOf(e.getMessage()));
        } finally {
            answered.complete(null);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized void count(Optional<String> trouble) {
        sent++;
        if (trouble.isPresent() && lost++ == 0) {
            firstLoss = trouble.get();
        }
    }

    /** Waits for the request in flight, stops, and returns a summary of the results. */
    String end() {
        ended = true;
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return summary();
    }

    private synchronized String summary() {
        return sent + " requests were sent to port " + port + " meanwhile, one after the other; "
                + (lost == 0 ? "all were answered." : lost + " were not (" + firstLoss + ").");
    }
}

package dev.mure.cli.command.lab;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.mure.cli.process.TimeSource;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Optional;

/** Sends requests to a published port all the time, each on a connection of its own, and counts those that got no answer. */
final class Load {
    private static final Duration PAUSE = Duration.ofMillis(10);
    private static final int LIMIT_MILLIS = 30_000;
    private static final byte[] REQUEST =
            "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n".getBytes(US_ASCII);
    private static final String STATUS_BEGIN = "HTTP/1.1 200";

    private final int port;
    private final Thread thread = Thread.ofPlatform().daemon().name("mure-load").unstarted(this::send);
    private volatile boolean ended;
    private int sent;
    private int lost;
    private String firstLoss = "";

    private Load(int port) {
        this.port = port;
    }

    static Load begin(int port) {
        Load load = new Load(port);
        load.thread.start();
        return load;
    }

    private void send() {
        do {
            count(request());
            TimeSource.SYSTEM.pause(PAUSE);
        } while (!ended);
    }

    /** What went wrong. Nodes of one machine share it: the first agent to listen answers for all. */
    private Optional<String> request() {
        try (Socket socket = new Socket()) {
            socket.setSoTimeout(LIMIT_MILLIS);
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), LIMIT_MILLIS);
            socket.getOutputStream().write(REQUEST);
            InputStream answer = socket.getInputStream();
            String status = new String(answer.readNBytes(STATUS_BEGIN.length()), US_ASCII);
            answer.transferTo(OutputStream.nullOutputStream());
            if (!status.matches("HTTP/1\\.[01] [0-9]{3}")) {
                return Optional.of("no answer in HTTP");
            }
            return status.matches(".* [23]..") ? Optional.empty() : Optional.of(status);
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    private synchronized void count(Optional<String> trouble) {
        sent++;
        if (trouble.isPresent() && lost++ == 0) {
            firstLoss = trouble.get();
        }
    }

    /** Waits for the request that is under way, and says how all fared. */
    String end() {
        ended = true;
        try {
            thread.join(2L * LIMIT_MILLIS);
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

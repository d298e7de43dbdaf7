package dev.mure.agent.runtime.docker;

import java.io.IOException;
import java.io.OutputStream;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * The process that pauses containers for a backup, and resumes them when its input ends or the limit is reached. It
 * sends the pause requests itself, so that none can arrive after it has exited. It uses only the JDK, and loads no class
 * of the agent that an upgrade could replace meanwhile.
 *
 * <p>It prints {@link #READY}, waits for one byte, and prints {@link #PAUSED} or an error. After resuming, it prints the
 * duration in nanoseconds if the pause lasted until the end of the input.
 */
final class PauseGuard {

    static final String READY = "ready";
    static final String PAUSED = "paused";
    static final String TOO_SLOW = "too slow";

    private static final int NO_CONTENT = 204;
    private static final int NOT_FOUND = 404;
    private static final int CONFLICT = 409;
    /** The part of the limit that is left for the engine to resume the containers. */
    private static final long MAX_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long RETRY_DELAY_MILLIS = 200;
    /** Together longer than a restart of the engine. */
    private static final int MAX_RESUME_ATTEMPTS = 3_000;

    private PauseGuard() {}

    /** Takes the engine's socket, the limit in nanoseconds, and the ids of the containers. */
    @SuppressWarnings("SystemOut")
    static void main(String[] args) throws IOException, InterruptedException, ExecutionException {
        String socket = args[0];
        long limit = Long.parseLong(args[1]);
        CountDownLatch released = new CountDownLatch(1);
        CountDownLatch resumed = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            released.countDown();
            awaitUninterrupted(resumed);
        }));
        try {
            String _ = request(socket, "GET /_ping"); // Loads the classes outside the pause.
            System.out.println(READY);
            if (System.in.read() < 0) {
                return;
            }
            CountDownLatch inputEnded = new CountDownLatch(1);
            Thread.ofPlatform().daemon().start(() -> {
                skipInput();
                inputEnded.countDown();
                released.countDown();
            });
            long began = System.nanoTime();
            long end = began + limit - Math.min(limit / 10, MAX_MARGIN_NANOS);
            CountDownLatch answered = new CountDownLatch(args.length - 2);
            CountDownLatch over = new CountDownLatch(1);
            AtomicReference<String> refusal = new AtomicReference<>("");
            // Each container has a thread, so that a request that hangs keeps no other container paused.
            List<FutureTask<Boolean>> pauses = new ArrayList<>();
            for (String container : List.of(args).subList(2, args.length)) {
                pauses.add(new FutureTask<>(() -> {
                    String response = request(socket, "POST /containers/" + container + "/pause");
                    if (status(response) != NO_CONTENT) {
                        refusal.set(response.strip().lines().reduce("no response", (_, last) -> last));
                    }
                    answered.countDown();
                    over.await();
                    // After a conflict, the container is not running, or somebody else has paused it.
                    return status(response) != CONFLICT && resume(socket, container);
                }));
                Thread.ofPlatform().start(pauses.getLast());
            }
            String error = answered.await(end - System.nanoTime(), TimeUnit.NANOSECONDS) ? refusal.get() : TOO_SLOW;
            System.out.println(error.isEmpty() ? PAUSED : error);
            boolean intact = error.isEmpty() && released.await(end - System.nanoTime(), TimeUnit.NANOSECONDS)
                    && inputEnded.getCount() == 0;
            over.countDown();
            for (FutureTask<Boolean> pause : pauses) {
                intact &= pause.get();
            }
            if (intact) {
                System.out.println(System.nanoTime() - began);
            }
        } finally {
            resumed.countDown();
        }
    }

    /** Returns true if the container was still paused. */
    private static boolean resume(String socket, String container) throws InterruptedException {
        for (int attempt = 0; attempt < MAX_RESUME_ATTEMPTS; attempt++) {
            String response = request(socket, "POST /containers/" + container + "/unpause");
            if (status(response) == NO_CONTENT || needsNoResume(status(response), response)) {
                return status(response) == NO_CONTENT;
            }
            Thread.sleep(RETRY_DELAY_MILLIS);
        }
        return false;
    }

    /** Docker responds with status 500 if a container is not paused. */
    static boolean needsNoResume(int status, String message) {
        return status == NOT_FOUND || status == CONFLICT || message.contains("is not paused");
    }

    /** Returns the response, or the error if there is none. */
    private static String request(String socket, String request) {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            Channels.newOutputStream(channel)
                    .write((request + " HTTP/1.0\r\nContent-Length: 0\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
            return new String(Channels.newInputStream(channel).readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static int status(String response) {
        String[] words = response.split(" ", 3);
        return words.length == 3 && words[0].startsWith("HTTP/") ? Integer.parseInt(words[1]) : 0;
    }

    private static void skipInput() {
        try {
            long _ = System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // The same as the end of the input.
        }
    }

    private static void awaitUninterrupted(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

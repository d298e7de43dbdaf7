package dev.mure.it.traffic;

import dev.mure.lab.ClusterHarness;
import dev.mure.lab.Network;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** An external client that sends requests sequentially over one keep-alive connection. */
final class KeepAliveClient implements AutoCloseable {

    private final Process client;
    private final BufferedReader replies;

    private KeepAliveClient(Process client) {
        this.client = client;
        this.replies = client.inputReader();
    }

    /**
     * Starts {@code redis-cli}. It reconnects when its connection is lost, which changes the result of
     * {@code CLIENT ID}.
     */
    static KeepAliveClient toRedis(Network network, String node, int port) {
        List<String> command = new ArrayList<>(network.host("visitors").launcher());
        command.addAll(List.of("redis-cli", "-h", network.host(node).address(), "-p", Integer.toString(port)));
        try {
            return new KeepAliveClient(new ProcessBuilder(command).redirectErrorStream(true).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String send(String request) {
        try {
            client.outputWriter().write(request + "\n");
            client.outputWriter().flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return CompletableFuture.supplyAsync(this::readReply, Thread::startVirtualThread)
                .orTimeout(ClusterHarness.CONVERGENCE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
    }

    private String readReply() {
        try {
            return String.valueOf(replies.readLine());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        client.destroy();
    }
}

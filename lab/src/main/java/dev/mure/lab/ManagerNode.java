package dev.mure.lab;

import dev.mure.client.MureClient;
import dev.mure.lab.control.ManagerApi;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One manager of a cluster. */
public record ManagerNode(MureProcess process, Path dataDir, String hostAddress, int grpcPort, int raftPort) {

    /** Returns the node name, as the cluster shows it. */
    public String name() {
        return process.name();
    }

    /** Sends SIGKILL and waits until the process has exited. */
    public void kill() {
        process.kill();
    }

    /** Returns the HOST:PORT that other nodes join. */
    public String address() {
        return hostAddress + ":" + grpcPort;
    }

    /** Returns the gRPC endpoint for local clients. Not reachable if the manager has its own network namespace. */
    public String endpoint() {
        return "127.0.0.1:" + grpcPort;
    }

    /** Returns a client for the manager's HTTP socket. */
    public ManagerApi api() {
        return new ManagerApi(socket());
    }

    /** Returns a Control API client for this manager only. */
    public MureClient control() {
        return MureClient.local(List.of(socket()));
    }

    /** Returns a reader for this manager only. */
    public ClusterReader reader() {
        return new ClusterReader(List.of(api()));
    }

    /** Returns the CLI's {@code --host} value for this manager. */
    public String host() {
        return "unix://" + socket();
    }

    /** True once the manager has created its socket. Only meaningful during the first start. */
    boolean isListening() {
        return Files.exists(socket());
    }

    /** Returns the path of {@code mure.sock}. */
    public Path socket() {
        return dataDir.resolve("mure.sock");
    }
}

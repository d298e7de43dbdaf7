package dev.mure.lab;

import dev.mure.client.MureClient;
import dev.mure.lab.control.ManagerDoor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** One manager of a cluster. */
public record ManagerNode(MureProcess process, Path dataDir, String hostAddress, int grpcPort, int raftPort) {

    /** Its name, as the cluster shows it. */
    public String name() {
        return process.name();
    }

    /** SIGKILL; returns when it is dead. */
    public void kill() {
        process.kill();
    }

    /** What others join. */
    public String address() {
        return hostAddress + ":" + grpcPort;
    }

    /** Its gRPC port for programs of this machine, unless it has a network namespace of its own. */
    public String endpoint() {
        return "127.0.0.1:" + grpcPort;
    }

    /** Its HTTP door. */
    public ManagerDoor door() {
        return new ManagerDoor(socket());
    }

    /** Asks this manager only. */
    public MureClient control() {
        return MureClient.local(List.of(socket()));
    }

    /** Reads from this manager only. */
    public ClusterReader reader() {
        return new ClusterReader(List.of(door()));
    }

    /** What the command line takes as {@code --host}. */
    public String host() {
        return "unix://" + socket();
    }

    /** Whether it has come as far in its first start. */
    boolean listens() {
        return Files.exists(socket());
    }

    /** Its {@code mure.sock}. */
    public Path socket() {
        return dataDir.resolve("mure.sock");
    }
}

package dev.mure.manager;

import dev.mure.lab.FreePorts;
import dev.mure.manager.api.forwarding.ManagerChannels;
import dev.mure.manager.api.http.RawHttp;
import dev.mure.manager.lifecycle.join.ManagerEnrolment;
import dev.mure.manager.lifecycle.join.NewCluster;
import dev.mure.manager.lifecycle.start.ManagerOptions;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.raft.RaftBootstrap;
import dev.mure.manager.replication.raft.RaftMember;
import dev.mure.manager.replication.raft.disk.RaftSettings;
import dev.mure.manager.replication.raft.workarounds.PeerTls;
import dev.mure.node.DataDirectory;
import dev.mure.node.ManagerSocket;
import dev.mure.node.RandomId;
import dev.mure.trust.NodeRole;
import dev.mure.trust.NodeTls;
import dev.mure.trust.grpc.GrpcTls;
import dev.mure.v1.Node;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** A complete in-process manager that is the only member of its cluster. */
final class RunningManager {

    private static final String LOOPBACK = "127.0.0.1";

    private final ManagerServer manager;
    private final Path socket;

    private RunningManager(ManagerServer manager, Path socket) {
        this.manager = manager;
        this.socket = socket;
    }

    /** Bootstraps a cluster in an empty directory, with a valid certificate. */
    static RunningManager start(Path dir) throws Exception {
        SecureRandom random = new SecureRandom();
        DataDirectory directory = DataDirectory.open(dir);
        String nodeId = directory.nodeId(random);
        String clusterId = RandomId.next(random);
        ManagerEnrolment.Enrolled bootstrapped =
                new NewCluster(directory, "m1", false, random).bootstrap(clusterId, nodeId, Instant.now());
        return start(directory, new NodeTls(bootstrapped.credentials()), bootstrapped.keys(), clusterId, nodeId,
                random);
    }

    static RunningManager start(DataDirectory directory, NodeTls tls, DataKeys keys, String clusterId, String nodeId,
            SecureRandom random) throws Exception {
        int raftPort = FreePorts.next();
        ManagerOptions options = new ManagerOptions(directory.path(), "m1", Optional.empty(), LOOPBACK,
                FreePorts.next(),
                raftPort, Optional.empty(), List.of(), Optional.empty(), Optional.empty(), 150, 10_000, false, true,
                List.of(),
                Optional.empty(), false,
                Optional.empty(), Node.Availability.AVAILABILITY_UNSPECIFIED);
        RaftMember member = RaftBootstrap.initialise(
                RaftSettings.of(directory.path(), LOOPBACK, raftPort, options.raftAddress()),
                new PeerTls(tls.keyManager(), tls.trustManager(Set.of(NodeRole.MANAGER)), certificate -> false),
                keys, clusterId, nodeId);
        ManagerServer manager = new ManagerServer(options, directory, tls, keys, member,
                new ManagerChannels(GrpcTls.client(tls), System::nanoTime), List::of, random);
        manager.start();
        return new RunningManager(manager, directory.resolve(ManagerSocket.NAME));
    }

    /** Sends a GET request to the manager's HTTP API. */
    RawHttp.FullResponse get(String path, String... headers) throws IOException {
        try (RawHttp client = new RawHttp(UnixDomainSocketAddress.of(socket))) {
            return client.get(path, headers);
        }
    }

    /** Calls a method of the Control API with JSON. */
    RawHttp.FullResponse call(String method, String request) throws IOException {
        try (RawHttp client = new RawHttp(UnixDomainSocketAddress.of(socket))) {
            return client.post("/mure.v1.Control/" + method, "application/json",
                    request.getBytes(StandardCharsets.UTF_8));
        }
    }

    void stop() throws InterruptedException {
        manager.stop();
    }
}

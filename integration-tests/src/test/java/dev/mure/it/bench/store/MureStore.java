package dev.mure.it.bench.store;

import dev.mure.client.transport.HttpConnection;
import dev.mure.client.transport.HttpConnection.Request;
import dev.mure.client.transport.HttpConnection.Response;
import dev.mure.lab.AgentRuntime;
import dev.mure.lab.ClusterHarness;
import dev.mure.lab.ClusterShape;
import dev.mure.lab.Distribution;
import dev.mure.lab.ManagerNode;
import dev.mure.lab.Network;
import dev.mure.v1.Label;
import dev.mure.v1.RequestId;
import dev.mure.v1.UpdateNodeRequest;
import java.io.IOException;
import java.util.UUID;

/**
 * A cluster of three managers as a {@link ReplicatedStore}. A write is the smallest change that a user can request: an
 * {@code UpdateNode} that sets a label to a 256-byte value, with a request id like the CLI's. It is sent to the HTTP
 * API and acknowledged once it is on two disks and the leader has applied it.
 */
public final class MureStore implements ReplicatedStore {

    private static final String PADDING = "x".repeat(246);

    private final ClusterHarness cluster;
    private final ManagerNode manager;
    private final String nodeId;

    private MureStore(ClusterHarness cluster, ManagerNode manager, String nodeId) {
        this.cluster = cluster;
        this.manager = manager;
        this.nodeId = nodeId;
    }

    /** Starts the cluster. Clients write through the leader or through a follower. */
    public static MureStore start(Distribution distribution, boolean throughLeader) {
        ClusterHarness cluster = ClusterHarness.start(ClusterShape.of(3, 0), new AgentRuntime.Processes(),
                new Network.Loopback(), distribution);
        ManagerNode leader = cluster.awaitLeader();
        String nodeId = cluster.control().nodes().getFirst().getNode().getId();
        return new MureStore(cluster, throughLeader ? leader : cluster.follower(), nodeId);
    }

    @Override
    public String name() {
        return "mure";
    }

    @Override
    public Client connect() throws IOException {
        HttpConnection connection = manager.api().connect();
        return new Client() {
            @Override
            public void write(int number) throws IOException {
                UpdateNodeRequest request = UpdateNodeRequest.newBuilder()
                        .setRequest(RequestId.newBuilder().setId(UUID.randomUUID().toString()))
                        .setNode(nodeId)
                        .addAddLabels(Label.newBuilder().setKey("bench")
                                .setValue(String.format("%010d", number) + PADDING))
                        .build();
                Response response = connection.exchange(Request.post("/mure.v1.Control/UpdateNode")
                        .withBody("application/proto", request.toByteString()));
                if (response.status() != 200) {
                    throw new IOException(response.text());
                }
            }

            @Override
            public void close() throws IOException {
                connection.close();
            }
        };
    }

    @Override
    public void close() {
        cluster.close();
    }
}

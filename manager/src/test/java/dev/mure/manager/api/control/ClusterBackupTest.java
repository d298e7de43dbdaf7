package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.control.swarm.ClusterBackups;
import dev.mure.manager.replication.backup.BackupContent;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.BackUpClusterRequest;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Mutation;
import dev.mure.v1.Node;
import dev.mure.v1.PutNode;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests backups through a real gRPC server. */
@Tag("long")
@Tag("raft")
class ClusterBackupTest {

    private InMemoryManager manager;
    private ManagedChannel channel;
    private ControlGrpc.ControlBlockingStub control;

    @BeforeEach
    void open() throws IOException {
        manager = new InMemoryManager("m1", new FakeState(), Duration.ofMillis(200));
        manager.initialise();
        channel = manager.connect();
        control = ControlGrpc.newBlockingStub(channel);
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        manager.close();
    }

    @Test
    void backupIsUnaffectedByConcurrentWrites() throws IOException {
        addNodes(400);
        Iterator<BackUpClusterResponse> chunks = control.backUpCluster(BackUpClusterRequest.getDefaultInstance());
        BackUpClusterResponse header = chunks.next();
        ClusterState before = manager.state.current();
        control.createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis("web", "redis:3")).build());
        List<ByteString> content = new ArrayList<>();
        chunks.forEachRemaining(chunk -> content.add(chunk.getContent()));

        assertThat(header.getHeader().getIndex()).isEqualTo(before.index());
        assertThat(content).hasSizeGreaterThan(1).allMatch(chunk -> chunk.size() <= 1 << 16);
        ClusterState saved = BackupContent.read(header.getHeader(), ByteString.copyFrom(content).newInput());
        assertThat(saved.records().toList()).isEqualTo(before.records().toList());
        assertThat(saved.cluster().orElseThrow().getTrust()).isEqualTo(InMemoryManager.TRUST.toClusterTrust());
    }

    @Test
    void failsWithoutALeader() {
        manager.decisions.leading(false);
        assertThatThrownBy(() -> control.backUpCluster(BackUpClusterRequest.getDefaultInstance()).next())
                .hasMessageStartingWith("UNAVAILABLE: no leader");
    }

    @Test
    void limitsConcurrentBackupsAndFreesTheSlotOnCancellation() {
        addNodes(20_000);
        Context.CancellableContext context = Context.current().withCancellation();
        context.run(() -> {
            for (int i = 0; i < ClusterBackups.MAX_CONCURRENT; i++) {
                control.backUpCluster(BackUpClusterRequest.getDefaultInstance()).next();
            }
        });
        assertThatThrownBy(() -> control.backUpCluster(BackUpClusterRequest.getDefaultInstance()).next())
                .hasMessageStartingWith("RESOURCE_EXHAUSTED: this manager is already serving 4 backups");
        context.cancel(null);
        Awaitility.await().ignoreExceptions().until(
                () -> control.backUpCluster(BackUpClusterRequest.getDefaultInstance()).next().hasHeader());
    }

    private void addNodes(int nodes) {
        for (int i = 0; i < nodes; i++) {
            manager.state.apply(Mutation.newBuilder()
                    .setPutNode(PutNode.newBuilder()
                            .setId("n" + i)
                            .setName("a name that is long enough to fill many parts of a backup ".repeat(5))
                            .setAvailability(Node.Availability.ACTIVE))
                    .build());
        }
    }
}

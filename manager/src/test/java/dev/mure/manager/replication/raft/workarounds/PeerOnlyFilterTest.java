package dev.mure.manager.replication.raft.workarounds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.replication.raft.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServiceDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class PeerOnlyFilterTest {

    private static final List<ServiceDescriptor> BLOCKED_SERVICES =
            List.of(AdminProtocolServiceGrpc.getServiceDescriptor(),
                    RaftClientProtocolServiceGrpc.getServiceDescriptor());

    @TempDir
    Path dir;

    /** Calls every client and admin RPC of Ratis with an empty message. */
    @Test
    void deniesClientAndAdminCalls() throws Exception {
        try (TestCluster cluster = TestCluster.of(dir, 1)) {
            ManagedChannel channel = NettyChannelBuilder
                    .forAddress("127.0.0.1", cluster.settingsOf(cluster.leader()).port())
                    .usePlaintext()
                    .build();
            try {
                Map<String, Status.Code> codes = new TreeMap<>();
                for (ServiceDescriptor service : BLOCKED_SERVICES) {
                    service.getMethods()
                            .forEach(method -> codes.put(method.getFullMethodName(), call(channel, method)));
                }
                assertThat(codes).hasSizeGreaterThan(5)
                        .allSatisfy((_, code) -> assertThat(code).isEqualTo(Status.Code.PERMISSION_DENIED));
                // The peer protocol must remain reachable.
                assertThat(call(channel, RaftServerProtocolServiceGrpc.getRequestVoteMethod()))
                        .isNotEqualTo(Status.Code.PERMISSION_DENIED);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static Status.Code call(ManagedChannel channel, MethodDescriptor<?, ?> method) {
        MethodDescriptor<byte[], byte[]> rawMethod =
                MethodDescriptor.newBuilder(new ByteArrayMarshaller(), new ByteArrayMarshaller())
                        .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                        .setFullMethodName(method.getFullMethodName())
                        .build();
        try {
            boolean _ = ClientCalls.blockingServerStreamingCall(channel, rawMethod,
                    CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS), new byte[0]).hasNext();
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}

package dev.mure.manager.api.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.mure.manager.Loggers;
import dev.mure.manager.api.common.Caller;
import dev.mure.manager.api.forwarding.LeaderClient;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.GetClusterRequest;
import dev.mure.v1.GetClusterResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.UpdateNodeRequest;
import dev.mure.v1.UpdateNodeResponse;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

class CallLoggerTest {

    private static final Duration SOON = Duration.ofSeconds(10);

    private final Logger logger = Loggers.named(CallLogger.class.getName());
    /** Captures each event's thread-local data, such as the MDC, on the thread that logs it. */
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent line) {
            line.prepareForDeferredProcessing();
            super.append(line);
        }
    };
    private final List<String> ended = Collections.synchronizedList(new ArrayList<>());
    private final List<String> inHandler = Collections.synchronizedList(new ArrayList<>());
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        lines.list = Collections.synchronizedList(lines.list);
        lines.start();
        logger.addAppender(lines);
        logger.setAdditive(false);
        logger.setLevel(Level.INFO);
        CallLogger log = new CallLogger((method, code, took) -> ended.add(method + ' ' + code), System::nanoTime);
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addService(ServerInterceptors.interceptForward(new Service(), AccessControl.callerFromHeader(), log))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name)
                .intercept(MetadataUtils.newAttachHeadersInterceptor(Caller.LOCAL_OPERATOR.headers()))
                .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.shutdownNow();
        logger.detachAppender(lines);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    @Test
    void aChangeIsToldWithItsRequestIdAndWhatBecameOfIt() {
        var _ = control().updateNode(request("4711", "n1"));
        Awaitility.await().atMost(SOON).until(() -> lines.list.size() == 1);
        ILoggingEvent line = lines.list.getFirst();
        assertThat(line.getFormattedMessage())
                .matches("Control/UpdateNode of an operator on a manager's machine: OK in \\d+\\.\\d ms");
        assertThat(line.getMDCPropertyMap()).containsEntry("request", "4711");
        assertThat(inHandler).containsExactly("4711");
        assertThat(ended).containsExactly("Control/UpdateNode OK");
    }

    @Test
    void aRefusalIsToldWithItsReason() {
        assertThatThrownBy(() -> control().updateNode(request("4712", "nobody")))
                .isInstanceOf(StatusRuntimeException.class);
        Awaitility.await().atMost(SOON).until(() -> lines.list.size() == 1);
        assertThat(lines.list.getFirst().getFormattedMessage())
                .startsWith(
                        "Control/UpdateNode of an operator on a manager's machine: NOT_FOUND, there is no node nobody in ");
    }

    @Test
    void whatAnotherManagerPassedOnIsCalledSo() {
        Metadata headers = new Metadata();
        headers.put(LeaderClient.FORWARDED, "1");
        var _ = control().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .updateNode(request("4713", "n1"));
        Awaitility.await().atMost(SOON).until(() -> lines.list.size() == 1);
        assertThat(lines.list.getFirst().getFormattedMessage())
                .startsWith(
                        "Control/UpdateNode of an operator on a manager's machine, forwarded by another manager: OK"
                + " in ");
    }

    @Test
    void readsAreCountedAndNotTold() {
        var _ = control().getCluster(GetClusterRequest.getDefaultInstance());
        Awaitility.await().atMost(SOON).until(() -> ended.equals(List.of("Control/GetCluster OK")));
        assertThat(lines.list).isEmpty();
    }

    /** A request id must not be able to forge another log line, or another field of its own line. */
    @Test
    void aRequestIdCantPassForAnythingElse() {
        var _ = control().updateNode(request("a b\nERROR " + "x".repeat(100), "n1"));
        Awaitility.await().atMost(SOON).until(() -> lines.list.size() == 1);
        assertThat(lines.list.getFirst().getMDCPropertyMap().get("request")).hasSize(64).startsWith("a_b_ERROR_xxx");
    }

    private ControlGrpc.ControlBlockingStub control() {
        return ControlGrpc.newBlockingStub(channel);
    }

    private static UpdateNodeRequest request(String id, String node) {
        return UpdateNodeRequest.newBuilder().setRequest(RequestId.newBuilder().setId(id)).setNode(node).build();
    }

    private final class Service extends ControlGrpc.ControlImplBase {
        @Override
        public void updateNode(UpdateNodeRequest request, StreamObserver<UpdateNodeResponse> out) {
            inHandler.add(String.valueOf(MDC.get("request")));
            if (request.getNode().equals("nobody")) {
                out.onError(Status.NOT_FOUND.withDescription("there is no node nobody").asRuntimeException());
            } else {
                out.onNext(UpdateNodeResponse.getDefaultInstance());
                out.onCompleted();
            }
        }

        @Override
        public void getCluster(GetClusterRequest request, StreamObserver<GetClusterResponse> out) {
            out.onNext(GetClusterResponse.getDefaultInstance());
            out.onCompleted();
        }
    }
}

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
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.MDC;

@Isolated("managers of other tests write to the same logger")
class CallLoggerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final Logger logger = Loggers.named(CallLogger.class.getName());
    /** Captures each event's thread-local data, such as the MDC, on the thread that logs it. */
    private final ListAppender<ILoggingEvent> appender = new ListAppender<>() {
        @Override
        protected void append(ILoggingEvent event) {
            event.prepareForDeferredProcessing();
            super.append(event);
        }
    };
    private final List<String> completedCalls = Collections.synchronizedList(new ArrayList<>());
    private final List<String> requestIdsInHandler = Collections.synchronizedList(new ArrayList<>());
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        appender.list = Collections.synchronizedList(appender.list);
        appender.start();
        logger.addAppender(appender);
        logger.setAdditive(false);
        logger.setLevel(Level.INFO);
        CallLogger callLogger =
                new CallLogger((method, code, elapsed) -> completedCalls.add(method + ' ' + code), System::nanoTime);
        String name = InProcessServerBuilder.generateName();
        server = InProcessServerBuilder.forName(name)
                .addService(ServerInterceptors.interceptForward(new FakeControlService(),
                        AccessControl.callerFromHeader(), callLogger))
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
        logger.detachAppender(appender);
        logger.setAdditive(true);
        logger.setLevel(null);
    }

    @Test
    void logsAWriteWithItsRequestIdAndOutcome() {
        var _ = control().updateNode(request("4711", "n1"));
        Awaitility.await().atMost(TIMEOUT).until(() -> appender.list.size() == 1);
        ILoggingEvent event = appender.list.getFirst();
        assertThat(event.getFormattedMessage())
                .matches("Control/UpdateNode of an operator on a manager's machine: OK in \\d+\\.\\d ms");
        assertThat(event.getMDCPropertyMap()).containsEntry("request", "4711");
        assertThat(requestIdsInHandler).containsExactly("4711");
        assertThat(completedCalls).containsExactly("Control/UpdateNode OK");
    }

    @Test
    void logsARejectionWithItsReason() {
        assertThatThrownBy(() -> control().updateNode(request("4712", "nobody")))
                .isInstanceOf(StatusRuntimeException.class);
        Awaitility.await().atMost(TIMEOUT).until(() -> appender.list.size() == 1);
        assertThat(appender.list.getFirst().getFormattedMessage())
                .startsWith(
                        "Control/UpdateNode of an operator on a manager's machine: NOT_FOUND, there is no node nobody in ");
    }

    @Test
    void marksAForwardedCall() {
        Metadata headers = new Metadata();
        headers.put(LeaderClient.FORWARDED, "1");
        var _ = control().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .updateNode(request("4713", "n1"));
        Awaitility.await().atMost(TIMEOUT).until(() -> appender.list.size() == 1);
        assertThat(appender.list.getFirst().getFormattedMessage())
                .startsWith(
                        "Control/UpdateNode of an operator on a manager's machine, forwarded by another manager: OK"
                                + " in ");
    }

    @Test
    void countsReadsWithoutLoggingThem() {
        var _ = control().getCluster(GetClusterRequest.getDefaultInstance());
        Awaitility.await().atMost(TIMEOUT).until(() -> completedCalls.equals(List.of("Control/GetCluster OK")));
        assertThat(appender.list).isEmpty();
    }

    /** A request id must not be able to forge another log line, or another field of its own line. */
    @Test
    void sanitizesTheRequestId() {
        var _ = control().updateNode(request("a b\nERROR " + "x".repeat(100), "n1"));
        Awaitility.await().atMost(TIMEOUT).until(() -> appender.list.size() == 1);
        assertThat(appender.list.getFirst().getMDCPropertyMap().get("request")).hasSize(64).startsWith("a_b_ERROR_xxx");
    }

    private ControlGrpc.ControlBlockingStub control() {
        return ControlGrpc.newBlockingStub(channel);
    }

    private static UpdateNodeRequest request(String id, String node) {
        return UpdateNodeRequest.newBuilder().setRequest(RequestId.newBuilder().setId(id)).setNode(node).build();
    }

    private final class FakeControlService extends ControlGrpc.ControlImplBase {
        @Override
        public void updateNode(UpdateNodeRequest request, StreamObserver<UpdateNodeResponse> out) {
            requestIdsInHandler.add(String.valueOf(MDC.get("request")));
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

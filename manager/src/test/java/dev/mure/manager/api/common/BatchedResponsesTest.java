package dev.mure.manager.api.common;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.mure.manager.api.streams.BlockingCall;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class BatchedResponsesTest {

    private final AtomicInteger sent = new AtomicInteger();

    @ParameterizedTest
    @CsvSource({"100, 5000, 330", "20000, 200, 2"})
    void deliversAllResponsesBeforeTheFailureAndReadsLittleAhead(int bytes, int count, int maxAhead) throws Exception {
        List<ReadLogsResponse> responses = IntStream.range(0, count)
                .mapToObj(i -> ReadLogsResponse.newBuilder().setTrouble(i + "x".repeat(bytes)).build()).toList();
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name).addService(serve(responses)).build().start();
        ManagedChannel channel = InProcessChannelBuilder.forName(name).build();
        List<ReadLogsResponse> received = new ArrayList<>();
        try {
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .isThrownBy(() -> BatchedResponses.read(channel, ControlGrpc.getReadLogsMethod(),
                            CallOptions.DEFAULT, ReadLogsRequest.getDefaultInstance(), batch -> {
                                assertThat(sent.get() - received.size()).isLessThanOrEqualTo(maxAhead);
                                received.addAll(batch);
                            }))
                    .withMessage("ABORTED");
            assertThat(received).isEqualTo(responses);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private ControlGrpc.ControlImplBase serve(List<ReadLogsResponse> responses) {
        return new ControlGrpc.ControlImplBase() {
            @Override
            public void readLogs(ReadLogsRequest request, StreamObserver<ReadLogsResponse> out) {
                BlockingCall<Void, ReadLogsResponse> call = BlockingCall.serverStreaming(out);
                Thread.ofVirtual().start(() -> {
                    try {
                        for (ReadLogsResponse response : responses) {
                            call.write(response);
                            sent.incrementAndGet();
                        }
                        call.fail(Status.ABORTED.asException());
                    } catch (StatusException | InterruptedException e) {
                        call.fail(e);
                    }
                });
            }
        };
    }
}

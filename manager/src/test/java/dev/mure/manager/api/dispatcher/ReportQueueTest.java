package dev.mure.manager.api.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.mure.v1.NodeObservations;
import dev.mure.v1.ReportRequest;
import dev.mure.v1.ReportResponse;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how acknowledgements of routes are batched. The test decides when each report ends, and how. */
@Timeout(30)
class ReportQueueTest {

    private static final int SESSIONS = 1_000;

    private record Session(String id) implements ReportQueue.Reporter {

        @Override
        public String nodeId() {
            return id;
        }

        @Override
        public boolean isEnded() {
            return false;
        }

        @Override
        public void onOpened(long index) {}

        @Override
        public void onCommitted(long sequence) {}
    }

    private final BlockingQueue<ReportRequest> reports = new LinkedBlockingQueue<>();
    private final BlockingQueue<Status> outcomes = new LinkedBlockingQueue<>();
    private final Semaphore backoffs = new Semaphore(0);
    private final ReportQueue queue = new ReportQueue("m1", this::report, () -> 0, backoffs::release);
    private final Thread sender = Thread.ofVirtual().unstarted(queue::run);

    @BeforeEach
    void startSender() {
        sender.start();
    }

    @AfterEach
    void stopSender() throws InterruptedException {
        sender.interrupt();
        sender.join();
    }

    @Test
    void reportsAnAcknowledgementThatNoOtherFollows() throws Exception {
        acknowledge("n1", 7);

        assertThat(reports.take().getObservedList())
                .extracting(NodeObservations::getNodeId, NodeObservations::getRoutesAck)
                .containsExactly(tuple("n1", 7L));
    }

    @Test
    void reportsTheLatestAcknowledgementsOfAllSessionsTogether() throws Exception {
        acknowledge("n0", 6);
        ReportRequest _ = reports.take();
        for (int i = 0; i < SESSIONS; i++) {
            acknowledge("n" + i, 7);
            acknowledge("n" + i, 8);
        }
        outcomes.add(Status.OK);

        assertThat(reports.take().getObservedList()).hasSize(SESSIONS)
                .extracting(NodeObservations::getRoutesAck).containsOnly(8L);
    }

    @Test
    void retriesAFailedReportWithoutOverwritingNewerAcknowledgements() throws Exception {
        acknowledge("n1", 6);
        ReportRequest _ = reports.take();
        acknowledge("n1", 7);
        acknowledge("n2", 7);
        outcomes.add(Status.OK);
        ReportRequest _ = reports.take();
        acknowledge("n2", 8);
        outcomes.add(Status.UNAVAILABLE);
        backoffs.acquire();
        queue.tick(true);

        assertThat(reports.take().getObservedList())
                .extracting(NodeObservations::getNodeId, NodeObservations::getRoutesAck)
                .containsExactlyInAnyOrder(tuple("n1", 7L), tuple("n2", 8L));
    }

    private void acknowledge(String node, long index) {
        queue.reportRouteAck(new Session(node), index, SESSIONS);
    }

    private ReportResponse report(ReportRequest request, Duration timeout)
            throws StatusException, InterruptedException {
        reports.add(request);
        Status outcome = outcomes.take();
        if (!outcome.isOk()) {
            throw outcome.asException();
        }
        return ReportResponse.getDefaultInstance();
    }
}

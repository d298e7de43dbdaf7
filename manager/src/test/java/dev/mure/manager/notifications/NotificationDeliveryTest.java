package dev.mure.manager.notifications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.operations.receiver.AddReceiver;
import dev.mure.manager.operations.receiver.ReceiverLookup;
import dev.mure.manager.operations.receiver.RemoveReceiver;
import dev.mure.manager.planning.explain.Explanations;
import dev.mure.manager.planning.explain.model.ManagerObservations;
import dev.mure.manager.planning.notifications.NotificationQueue;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.Decisions;
import dev.mure.manager.replication.leader.NotLeadingException;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.replication.leader.TermContext;
import dev.mure.manager.replication.leader.TermContexts;
import dev.mure.v1.AddReceiverRequest;
import dev.mure.v1.Explanation;
import dev.mure.v1.Notification;
import dev.mure.v1.NotificationLedger;
import dev.mure.v1.Receiver;
import dev.mure.v1.TestReceiverRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the path from the requests about receivers to a real HTTP server, on a fake state clock. */
class NotificationDeliveryTest {
    @AutoClose
    private final WebhookServer server = new WebhookServer();
    private final FakeState state = new FakeState();
    private volatile boolean commitsFail;
    private volatile boolean quorumLost;

    private final Decisions decisions = new Decisions() {
        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public synchronized <R> R commit(Decision<R> decision, Duration timeout)
                throws RejectedException, NotLeadingException {
            if (commitsFail) {
                throw new NotLeadingException("deposed");
            }
            DecisionResult<R> result = decision.decide(state.current(), state.nowMillis());
            if (!result.mutations().isEmpty()) {
                state.apply(result.mutations(), Optional.empty());
            }
            return result.response();
        }
    };

    private ReceiverWorker worker = newWorker();

    private long confirmQuorum(Duration timeout) throws TimeoutException {
        if (quorumLost) {
            throw new TimeoutException("no quorum within " + timeout);
        }
        return 1;
    }

    private ReceiverWorker newWorker() {
        return new ReceiverWorker("ops", decisions, state::current, state::nowMillis, this::confirmQuorum,
                new WebhookClient(Map.of(), Duration.ofMinutes(1)));
    }

    private void add(String name, String url, Receiver.Format format, boolean replace) throws Exception {
        decisions.commit(new AddReceiver(AddReceiverRequest.newBuilder().setName(name).setUrl(url).setFormat(format)
                .setReplace(replace).build()), Duration.ZERO);
    }

    private void add(String name, String path) throws Exception {
        add(name, server.url(path), Receiver.Format.JSON, true);
    }

    private void enqueue(String... ids) {
        for (String id : ids) {
            long sequence = NotificationQueue.newest(state.current()) + 1;
            state.apply(NotificationQueue.append(Notification.newBuilder().setId(id).setSequence(sequence).build()),
                    NotificationQueue.putLedger(NotificationLedger.newBuilder().setSequence(sequence).build()));
        }
    }

    private void run(int seconds) throws InterruptedException {
        for (int i = 0; i < seconds; i++) {
            if (worker.isDue()) {
                worker.sendNext();
            }
            state.advance(Duration.ofSeconds(1));
        }
    }

    /** Returns the ids in the requests since the last call. */
    private List<String> takeIds() {
        List<String> ids =
                server.received.stream().map(request -> request.headers().getFirst("Idempotency-Key")).toList();
        server.received.clear();
        return ids;
    }

    private List<Explanation> explain() {
        return new Explanations(state.current(), state.nowMillis(), ManagerObservations.HEALTHY).all();
    }

    private void sendTest() throws Exception {
        TestNotification.send(TestReceiverRequest.newBuilder().setName("ops").build(), decisions, Duration.ZERO);
    }

    @Test
    void anOutageOfAnHourIsExplainedWrittenOnceAndLosesNothing() throws Exception {
        add("ops", "/secret");
        enqueue("a", "b");
        server.status = 503;
        long index = state.current().index();

        run(3600);

        assertThat(takeIds()).containsOnly("a").hasSizeBetween(60, 70);
        assertThat(state.current().index()).isEqualTo(index + 1);
        assertThat(explain()).singleElement().returns("receiver-failing", Explanation::getCause)
                .returns("gets no notifications: HTTP 503", Explanation::getSummary)
                .returns("mure notify test ops", Explanation::getCommand);
        assertThat(ReceiverLookup.list(state.current()).getReceivers(0).getQueued()).isEqualTo(2);
        assertThat(ReceiverLookup.list(state.current()).getReceivers(0).getReceiver().getUrl()).isEmpty();

        enqueue("c");
        server.status = 200;
        run(70);
        assertThat(takeIds()).containsExactly("a", "b", "c");
        assertThat(explain()).isEmpty();
    }

    @Test
    void theNextLeaderRepeatsOnlyAnUnrecordedDelivery() throws Exception {
        add("ops", "/");
        enqueue("a", "b", "c");
        run(1);
        commitsFail = true;
        run(1);

        commitsFail = false;
        worker = newWorker();
        run(10);
        assertThat(takeIds()).containsExactly("a", "b", "b", "c");
    }

    @Test
    void aLeaderThatCannotRecordItsRequestsDoesNotFloodTheReceiver() throws Exception {
        add("ops", "/");
        enqueue("a", "b");
        commitsFail = true;
        server.status = 503;
        run(60);
        assertThat(takeIds()).hasSize(5);

        server.status = 200;
        run(120);
        commitsFail = false;
        run(5);
        assertThat(takeIds()).containsExactly("a", "b");
    }

    @Test
    void honoursRetryAfter() throws Exception {
        add("ops", "/");
        enqueue("a");
        server.status = 429;
        server.responseHeaders.put("Retry-After", "300");

        run(300);
        assertThat(takeIds()).hasSize(1);
        run(1);
        assertThat(takeIds()).hasSize(1);
    }

    @Test
    void aRejectedMessageDoesNotBlockTheNextWhichReportsIt() throws Exception {
        add("ops", "/");
        enqueue("a");
        server.status = 400;
        run(600);
        assertThat(takeIds()).containsExactly("a", "a", "a");
        assertThat(explain()).hasSize(1);

        server.status = 200;
        enqueue("b", "c");
        run(10);
        assertThat(server.received).satisfiesExactly(b -> assertThat(b.body()).contains("\"dropped\":1"),
                c -> assertThat(c.body()).contains("\"dropped\":0"));
    }

    @Test
    void aRevokedUrlIsReplacedWithoutLosingItsMessages() throws Exception {
        add("ops", "/old");
        enqueue("a");
        server.status = 404;
        run(600);
        server.received.clear();

        server.status = 200;
        add("ops", "/new");
        run(1);
        assertThat(server.received).singleElement().returns("/new", WebhookServer.Received::uri);
    }

    @Test
    void aTestReportsTheFailureOrEndsTheRetryDelay() throws Exception {
        add("ops", "/");
        enqueue("a");
        server.status = 500;
        run(200);
        assertThatThrownBy(this::sendTest).hasMessage("receiver ops failed the leader's test: HTTP 500");

        server.status = 200;
        sendTest();
        assertThat(server.received.getLast().body()).contains("\"kind\":\"test\"");
        assertThat(explain()).isEmpty();
        run(1);
        assertThat(takeIds()).last().isEqualTo("a");
        assertThat(ReceiverLookup.list(state.current()).getReceivers(0).getQueued()).isZero();
    }

    @Test
    void heartbeatsNeedAQuorumAndNoWrites() throws Exception {
        add("ops", server.url("/"), Receiver.Format.HEARTBEAT, false);
        long index = state.current().index();

        run(300);
        assertThat(server.received).hasSize(5).extracting(WebhookServer.Received::method).containsOnly("GET");
        assertThat(state.current().index()).isEqualTo(index);

        quorumLost = true;
        run(300);
        quorumLost = false;
        commitsFail = true;
        run(300);
        assertThat(server.received).hasSize(5);
    }

    @Test
    void aReceiverThatHangsDelaysNoOther() throws Exception {
        add("first", "/hang");
        add("second", "/works");
        enqueue("a", "b", "c");

        TermContext term = TermContexts.of(decisions, state::current, state::nowMillis);
        try (NotificationSender sender = new NotificationSender(term, this::confirmQuorum, Duration.ofMillis(5))) {
            sender.start();
            await().untilAsserted(() -> assertThat(server.received).extracting(WebhookServer.Received::uri)
                    .containsExactlyInAnyOrder("/hang", "/works", "/works", "/works"));
        }
    }

    @Test
    void aNewReceiverGetsNoOldMessagesAndTheLastOneTakesTheQueueAlong() throws Exception {
        add("first", "/");
        enqueue("a");
        add("ops", "/");
        enqueue("b");
        decisions.commit(new RemoveReceiver("FIRST"), Duration.ZERO);
        run(5);
        assertThat(takeIds()).containsExactly("b");

        decisions.commit(new RemoveReceiver("ops"), Duration.ZERO);
        assertThat(state.current().objects()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ops                   | https://a.test/secret       | JSON | receiver ops already exists: use --replace
            https://a.test/secret | https://a.test/secret       | JSON | the receiver's name is invalid
            new                   | ftp://a.test/secret         | JSON | the URL is invalid
            new                   | a.test/secret               | JSON | the URL is invalid
            new                   | https://a.test/a secret     | JSON | the URL is invalid
            new                   | https://a.test:99999/secret | JSON | the URL is invalid
            new                   | https://secret@a.test/      | NTFY | the URL has no topic
            """)
    void rejectsBadInputWithoutQuotingTheUrl(String name, String url, Receiver.Format format, String error)
            throws Exception {
        add("ops", "/");

        assertThatThrownBy(() -> add(name, url, format, false)).hasMessageStartingWith(error)
                .hasMessageNotContaining("secret");
    }
}

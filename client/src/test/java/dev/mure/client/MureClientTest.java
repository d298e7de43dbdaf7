package dev.mure.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.client.outcome.OutcomeRule;
import dev.mure.client.outcome.UpdateGoals;
import dev.mure.client.transport.HttpTarget;
import dev.mure.client.transport.RpcException;
import dev.mure.v1.BackUpClusterRequest;
import dev.mure.v1.BackUpClusterResponse;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.CreateServiceResponse;
import dev.mure.v1.Event;
import dev.mure.v1.GetServiceResponse;
import dev.mure.v1.LeaveSwarmRequest;
import dev.mure.v1.ListNodesRequest;
import dev.mure.v1.ListNodesResponse;
import dev.mure.v1.ListServicesRequest;
import dev.mure.v1.ListServicesResponse;
import dev.mure.v1.LogSource;
import dev.mure.v1.PatchServiceRequest;
import dev.mure.v1.ReadLogsRequest;
import dev.mure.v1.ReadLogsResponse;
import dev.mure.v1.RequestId;
import dev.mure.v1.RolloutState;
import dev.mure.v1.ServiceProgress;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.ServiceSummary;
import dev.mure.v1.ServiceView;
import dev.mure.v1.UpdateGoal;
import dev.mure.v1.UpdateOutcome;
import dev.mure.v1.UpdateServiceRequest;
import dev.mure.v1.UpdateServiceResponse;
import dev.mure.v1.WatchClusterResponse;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import dev.mure.v1.WatchServiceRequest;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class MureClientTest {

    private static final ServiceSpec WEB = ServiceSpec.newBuilder().setName("web").build();
    private static final CreateServiceResponse CREATED = CreateServiceResponse.newBuilder().setId("id").build();
    private static final UpdateServiceResponse UPDATED = UpdateServiceResponse.newBuilder()
            .setEffect(UpdateServiceResponse.Effect.NEW_REVISION).setRevision(2).setGoal(UpdateGoals.update(2)).build();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static MureClient client(ManagerTransport... managers) {
        return MureClient.of(List.of(managers));
    }

    private static RequestId id(ScriptedTransport manager, int number) {
        return ((CreateServiceRequest) manager.requests.get(number)).getRequest();
    }

    @Test
    void readsAListInPagesOnlyIfItIsTooLargeForOneResponse() {
        ServiceView a = ServiceView.newBuilder().setId("a").build();
        ServiceView b = ServiceView.newBuilder().setId("b").build();
        ScriptedTransport manager = new ScriptedTransport("m1", Status.RESOURCE_EXHAUSTED,
                ListServicesResponse.newBuilder().addServices(a).setNextPageToken("after a").build(),
                ListServicesResponse.newBuilder().addServices(b).build());

        assertThat(client(manager).services()).containsExactly(a, b);
        assertThat(manager.requests).map(ListServicesRequest.class::cast)
                .map(request -> request.getPageSize() == 0 ? "whole" : "page " + request.getPageToken())
                .containsExactly("whole", "page ", "page after a");
    }

    @Test
    void retriesAWriteWithItsIdAndPrefersTheManagerThatResponded() {
        ScriptedTransport first = new ScriptedTransport("m1", Status.UNKNOWN);
        ScriptedTransport second = new ScriptedTransport("m2", CREATED, CREATED);
        MureClient client = client(first, second);

        assertThat(client.create(WEB)).isEqualTo("id");
        client.create(WEB);

        assertThat(first.requests).hasSize(1);
        assertThat(id(first, 0).getFirstIndex()).isZero();
        assertThat(id(second, 0).getFirstIndex()).isEqualTo(ScriptedTransport.INDEX);
        assertThat(id(second, 0).getId()).isEqualTo(id(first, 0).getId()).isNotEqualTo(id(second, 1).getId());
    }

    @Test
    void keepsTheCallersOwnId() {
        ScriptedTransport manager = new ScriptedTransport("m1", Status.UNAVAILABLE, CREATED);
        CreateServiceRequest request = CreateServiceRequest.newBuilder()
                .setRequest(RequestId.newBuilder().setId("build-7").setFirstIndex(3)).build();

        assertThat(client(manager).control().createService(request)).isEqualTo(CREATED);
        assertThat(manager.requests).containsExactly(request, request);
    }

    @Test
    void doesNotRetryARejectionOrAnEvictedRequestId() {
        StatusRuntimeException forgotten = Failures.toStatus(RpcException.ofResponse(HttpTarget.unix(Path.of("m1")),
                "CreateService", 500, """
                {"code": "unknown", "message": "forgotten", "details": [{"type": "mure.v1.AnswerForgotten", "value": ""}]}
                """));
        MureClient client = client(new ScriptedTransport("m1", Status.ALREADY_EXISTS, forgotten, CREATED));

        assertThatThrownBy(() -> client.create(WEB)).hasMessage("ALREADY_EXISTS");
        assertThatThrownBy(() -> client.create(WEB)).hasMessage("UNKNOWN: forgotten");
    }

    @Test
    void reportsWhetherAWriteMayHaveBeenApplied() {
        MureClient client = client(new ScriptedTransport("m1")).withTimeout(Duration.ofMillis(50));

        assertThatThrownBy(client::services).hasMessage("UNAVAILABLE: no manager is available (m1: dead)");
        assertThatThrownBy(() -> client.create(WEB))
                .hasMessageStartingWith("UNKNOWN: the change may or may not have been made");
    }

    @Test
    void withoutRetriesSendsTheRequestOnceAndUnmodified() {
        ScriptedTransport manager = new ScriptedTransport("m1", Status.UNAVAILABLE, CREATED);

        assertThatThrownBy(() -> client(manager).withoutRetries().create(WEB)).hasMessage("UNAVAILABLE");
        assertThat(id(manager, 0)).isEqualTo(RequestId.getDefaultInstance());
    }

    @Test
    void rejectsAManagerLocalCallWithSeveralManagers() {
        MureClient client = client(new ScriptedTransport("m1"), new ScriptedTransport("m2"));

        assertThatThrownBy(() -> client.control().leaveSwarm(LeaveSwarmRequest.getDefaultInstance()))
                .hasMessageStartingWith("FAILED_PRECONDITION: LeaveSwarm applies to one manager");
    }

    @Test
    void closingCancelsACall() {
        MureClient client = client(new ScriptedTransport("m1"));
        Future<ListNodesResponse> call =
                ControlGrpc.newFutureStub(client.channel()).listNodes(ListNodesRequest.getDefaultInstance());

        client.close();

        assertThatThrownBy(call::get).cause().hasMessage("CANCELLED: the client is closed");
    }

    private static ServiceProgress progress(long index, long revision, String state) {
        ServiceProgress.Builder progress = ServiceProgress.newBuilder().setIndex(index);
        progress.getServiceBuilder().setId("id").setRevision(revision).getRolloutBuilder().setToRevision(revision)
                .setState(RolloutState.valueOf("ROLLOUT_STATE_" + state));
        // Without a rollout, the outcome takes the monitor period.
        progress.getServiceBuilder().getSpecBuilder().getUpdateBuilder().getMonitorBuilder().setNanos(1);
        progress.getServiceBuilder().setOutcome(
                OutcomeRule.decide(UpdateGoals.update(2), progress.build(), 0).toBuilder()
                        .setGoal(UpdateGoals.update(2)));
        return progress.build();
    }

    @ParameterizedTest
    @CsvSource({"2, COMPLETED, COMPLETED", "2, UNSPECIFIED, COMPLETED", "2, PAUSED, PAUSED", "3, UPDATING, REPLACED",
        "3, COMPLETED, REPLACED", "1, ROLLBACK_COMPLETED, ROLLED_BACK", "1, ROLLBACK_PAUSED, ROLLBACK_PAUSED"})
    void followsARolloutToItsEndAtTheNextManager(long revision, String state, RolloutEnd.Outcome outcome) {
        ScriptedTransport second = new ScriptedTransport("m2", progress(9, revision, state));
        MureClient client = client(new ScriptedTransport("m1", progress(8, 2, "UPDATING")), second);
        List<Long> seen = new ArrayList<>();

        RolloutEnd end = client.awaitRollout(UPDATED, TIMEOUT,
                progress -> seen.add(progress.getIndex()));

        assertThat(end.outcome()).isEqualTo(outcome);
        assertThat(seen).containsExactly(8L, 9L);
        assertThat(second.requests)
                .containsExactly(WatchServiceRequest.newBuilder().setService("id").setMinIndex(8)
                        .setGoal(UpdateGoals.update(2)).build());
    }

    private static ServiceProgress decided(UpdateOutcome.Builder outcome) {
        ServiceProgress.Builder progress = progress(8, 2, "COMPLETED").toBuilder();
        progress.getServiceBuilder().setOutcome(outcome);
        return progress.build();
    }

    @Test
    void reportsTheManagersOutcomeAndResumesWithItsGoal() {
        UpdateGoal goal = UpdateGoal.newBuilder().setObserved(UpdateGoal.Observed.newBuilder().setUpdate(true)).build();
        ScriptedTransport second = new ScriptedTransport("m2",
                decided(UpdateOutcome.newBuilder().setResult(UpdateOutcome.Result.JOB_FAILED).setReason("why")));

        RolloutEnd end = client(new ScriptedTransport("m1", decided(UpdateOutcome.newBuilder().setGoal(goal))), second)
                .awaitRollout(UPDATED, TIMEOUT, progress -> {});

        assertThat(end).hasToString("why");
        assertThat(end.completed()).isFalse();
        assertThat(end.result()).isEqualTo(UpdateOutcome.Result.JOB_FAILED);
        assertThat(((WatchServiceRequest) second.requests.get(0)).getGoal()).isEqualTo(goal);
    }

    private static GetServiceResponse read(long specVersion) {
        return GetServiceResponse.newBuilder()
                .setService(ServiceView.newBuilder().setId("id").setSpec(WEB).setSpecVersion(specVersion)).build();
    }

    private static List<String> updates(ScriptedTransport manager) {
        return manager.requests.stream().filter(UpdateServiceRequest.class::isInstance)
                .map(UpdateServiceRequest.class::cast)
                .map(update -> update.getSpecVersion() + " " + update.getKeepPaused() + " " + update.getImageChoice())
                .toList();
    }

    @Test
    void modifyRetriesAConflictAndKeepsAPauseButUpdateDoesNeither() {
        ScriptedTransport manager =
                new ScriptedTransport("m1", read(1), Status.ABORTED, read(2), UPDATED, read(3), Status.ABORTED);

        assertThat(client(manager).modify("web", spec -> spec)).isEqualTo(UPDATED);
        assertThatThrownBy(() -> client(manager).update("web", spec -> spec)).hasMessage("ABORTED");

        assertThat(updates(manager)).containsExactly("1 true IMAGE_CHOICE_KEEP", "2 true IMAGE_CHOICE_KEEP",
                "3 false IMAGE_CHOICE_UNSPECIFIED");
    }

    @Test
    void patchesTheImageAndTheReplicasWithoutReadingTheService() {
        ScriptedTransport manager = new ScriptedTransport("m1", UPDATED, UPDATED);

        client(manager).updateImage("web", "web:2");
        client(manager).scale("web", 0);

        assertThat(manager.requests).extracting(request -> ((PatchServiceRequest) request).getUpdateMask().getPaths(0))
                .containsExactly("task.container.image", "replicated.replicas");
    }

    @Test
    void doesNotRetryAnExceptionFromTheCallback() {
        StatusRuntimeException own = Status.UNAVAILABLE.asRuntimeException();
        MureClient client = client(new ScriptedTransport("m1", progress(8, 2, "UPDATING")));

        assertThatThrownBy(() -> client.followService("web", TIMEOUT, progress -> {
            throw own;
        })).isSameAs(own);
    }

    private static WatchEventsResponse event(long index) {
        return WatchEventsResponse.newBuilder().setIndex(index).addEvents(Event.newBuilder().setIndex(index)).build();
    }

    @Test
    void resumesAfterTheLastEventWhenAManagerIsIdle() {
        ScriptedTransport second = new ScriptedTransport("m2", event(6), ScriptedTransport.END);
        MureClient client = client(new ScriptedTransport("m1", event(5), Status.DEADLINE_EXCEEDED), second);

        assertThat(client.control().watchEvents(WatchEventsRequest.getDefaultInstance())).toIterable()
                .containsExactly(event(5), event(6));
        assertThat(second.requests).containsExactly(WatchEventsRequest.newBuilder().setAfterIndex(5).build());
    }

    @Test
    void onlyAnEstablishedWatchOutlastsTheTimeoutOfCalls() {
        MureClient client = client(new ScriptedTransport("m1", event(5), Status.UNAVAILABLE, Status.UNAVAILABLE,
                Status.UNAVAILABLE, event(6), ScriptedTransport.END)).withTimeout(Duration.ofMillis(1));
        List<Event> seen = new ArrayList<>();

        client.followEvents(WatchEventsRequest.getDefaultInstance(), seen::add);

        assertThat(seen).extracting(Event::getIndex).containsExactly(5L, 6L);
        assertThatThrownBy(() -> client.followEvents(WatchEventsRequest.getDefaultInstance(), seen::add))
                .hasMessageStartingWith("UNAVAILABLE: no manager is available");
    }

    @Test
    void resumesALogWithoutHeartbeatsOrDuplicates() {
        ReadLogsResponse heartbeat = ReadLogsResponse.newBuilder().setHeartbeat(true).build();
        ReadLogsResponse source =
                ReadLogsResponse.newBuilder().setSource(LogSource.newBuilder().setTaskId("t")).build();
        ReadLogsResponse problem = ReadLogsResponse.newBuilder().setTrouble("node a2 is unreachable").build();
        ScriptedTransport second = new ScriptedTransport("m2", heartbeat, source, problem, line(2),
                ScriptedTransport.END);
        ReadLogsRequest request = ReadLogsRequest.newBuilder().setTarget("web").build();
        List<ReadLogsResponse> seen = new ArrayList<>();

        client(new ScriptedTransport("m1", heartbeat, source, problem, line(1), Status.DEADLINE_EXCEEDED), second)
                .control().readLogs(request).forEachRemaining(seen::add);

        assertThat(seen).containsExactly(source, problem, line(1), line(2));
        assertThat(((ReadLogsRequest) second.requests.get(0)).getReceived(0).getPosition().getNumber()).isEqualTo(1);
    }

    private static ReadLogsResponse line(int number) {
        ReadLogsResponse.Builder response = ReadLogsResponse.newBuilder();
        response.getLogBuilder().setTaskId("t").getLogBuilder().addLinesBuilder().setNumber(number);
        return response.build();
    }

    @Test
    void tellsTheCallerOfAGap() {
        WatchEventsResponse gap = WatchEventsResponse.newBuilder().setGap(true).build();
        Object[] script = {gap, event(5), gap, event(9), ScriptedTransport.END};
        WatchEventsRequest.Builder request = WatchEventsRequest.newBuilder();
        List<Object> seen = new ArrayList<>();
        Consumer<Event> consumer = event -> seen.add(event.getIndex());

        client(new ScriptedTransport("m1", script)).followEvents(request.build(), consumer, () -> seen.add("gap"));
        assertThat(seen).containsExactly("gap", 5L, "gap", 9L);

        seen.clear();
        for (WatchEventsRequest strict : List.of(request.build(), request.setAfterIndex(1).build())) {
            assertThatThrownBy(() -> client(new ScriptedTransport("m1", script)).followEvents(strict, consumer))
                    .hasMessageStartingWith("OUT_OF_RANGE");
        }
        assertThat(seen).as("only a watch without an index starts after a gap").containsExactly(5L);
    }

    private static WatchClusterResponse.Builder services(boolean whole, String... names) {
        WatchClusterResponse.Builder message = WatchClusterResponse.newBuilder().setWhole(whole);
        List.of(names).forEach(name -> message.addServicesBuilder().setId("id-" + name).setName(name));
        return message;
    }

    @Test
    void assemblesTheClusterSnapshotAndRestartsAtTheNextManager() {
        MureClient client = client(
                new ScriptedTransport("m1", services(true, "db").setMore(true).build(), services(false, "web").build(),
                        services(false, "api").addRemovedServiceIds("id-db").build()),
                new ScriptedTransport("m2", services(true, "web").build()));
        List<List<String>> seen = new ArrayList<>();

        client.followCluster(TIMEOUT, cluster -> {
            seen.add(cluster.getServicesList().stream().map(ServiceSummary::getName).toList());
            return seen.size() == 3;
        });

        assertThat(seen).containsExactly(List.of("db", "web"), List.of("api", "web"), List.of("web"));
    }

    @Test
    void doesNotResumeABackupAtAnotherManager() {
        BackUpClusterResponse part = BackUpClusterResponse.getDefaultInstance();
        Iterator<BackUpClusterResponse> parts =
                client(new ScriptedTransport("m1"), new ScriptedTransport("m2", part),
                        new ScriptedTransport("m3", part))
                        .control().backUpCluster(BackUpClusterRequest.getDefaultInstance());

        assertThat(parts.next()).isEqualTo(part);
        assertThatThrownBy(parts::next).hasMessage("UNAVAILABLE: dead");
    }

    @Test
    void timesOutOnAnUnresponsiveSocket(@TempDir Path directory) throws IOException {
        Path socket = directory.resolve("mure.sock");
        try (ServerSocketChannel silent = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            silent.bind(UnixDomainSocketAddress.of(socket));

            assertThatThrownBy(MureClient.local(List.of(socket)).withTimeout(Duration.ofMillis(200))::nodes)
                    .hasMessage("UNAVAILABLE: no manager is available (" + socket + ": timed out)");
        }
    }

    @Test
    void explainsAnInvalidCertificateFile(@TempDir Path directory) throws IOException {
        Path file = directory.resolve("deploy.pem");
        assertThatThrownBy(() -> MureClient.connect(file, List.of("localhost"))).hasMessageContaining("no such file");
        Files.writeString(file, "hello");
        assertThatThrownBy(() -> MureClient.connect(file, List.of("localhost")))
                .hasMessageContaining("expected a certificate, the cluster's root and a private key");
        String block = "-----BEGIN %1$s-----\nAAAA\n-----END %1$s-----\n";
        Files.writeString(file, block.formatted("CERTIFICATE").repeat(2) + block.formatted("PRIVATE KEY"));
        assertThatThrownBy(() -> MureClient.connect(file, List.of("localhost")))
                .hasMessageContaining("key is malformed");
    }
}

package dev.mure.manager.api.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Timestamp;
import dev.mure.manager.api.common.FakeState;
import dev.mure.manager.api.common.InMemoryManager;
import dev.mure.manager.api.common.SpecSamples;
import dev.mure.manager.api.common.StateDigest;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.ControlGrpc;
import dev.mure.v1.CreateServiceRequest;
import dev.mure.v1.Event;
import dev.mure.v1.Label;
import dev.mure.v1.Mutation;
import dev.mure.v1.SnapshotHeader;
import dev.mure.v1.WatchClusterRequest;
import dev.mure.v1.WatchEventsRequest;
import dev.mure.v1.WatchEventsResponse;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests event watches through a real gRPC server. */
class EventWatchesTest {

    /** Wall time of the first transactions of a {@link FakeState}. */
    private static final long START_EPOCH_SECONDS = 1_700_000_000L;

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

    private void create(String name) {
        var _ = control
                .createService(CreateServiceRequest.newBuilder().setSpec(SpecSamples.redis(name, "redis:3")).build());
    }

    private static Timestamp at(long seconds) {
        return Timestamp.newBuilder().setSeconds(seconds).build();
    }

    private static String name(Event event) {
        return event.getAttributesList().stream().filter(attribute -> attribute.getKey().equals("name"))
                .map(Label::getValue).findFirst().orElse("");
    }

    private List<String> pastEventNames(WatchEventsRequest.Builder request) {
        List<String> names = new ArrayList<>();
        control.watchEvents(request.setUntil(at(START_EPOCH_SECONDS + 100)).build())
                .forEachRemaining(response -> response.getEventsList().forEach(event -> names.add(name(event))));
        return names;
    }

    /** Skips keep-alives, which a slow test may receive at any point. */
    private static WatchEventsResponse next(Iterator<WatchEventsResponse> stream,
            Predicate<WatchEventsResponse> wanted) {
        return Stream.generate(stream::next).filter(wanted).findFirst().orElseThrow();
    }

    private Iterator<WatchEventsResponse> watch(WatchEventsRequest.Builder request) {
        return control.withDeadlineAfter(Duration.ofMinutes(1)).watchEvents(request.build());
    }

    /** Lets the event of service "a" expire, retains that of "b", and returns the index of the expired one. */
    private long expireAnEvent() {
        create("a");
        long index = manager.state.current().index();
        manager.state.advance(Duration.ofDays(2));
        manager.state
                .apply(Mutation.newBuilder().setPutCluster(manager.state.current().cluster().orElseThrow()).build());
        create("b");
        return index;
    }

    @Test
    void flagsAGapOrFailsOnRequest() {
        long expired = expireAnEvent();
        for (WatchEventsRequest.Builder request : List.of(WatchEventsRequest.newBuilder().setAfterIndex(expired - 1),
                WatchEventsRequest.newBuilder().setSince(at(1)))) {
            Iterator<WatchEventsResponse> events = watch(request);

            assertThat(events.next())
                    .isEqualTo(WatchEventsResponse.newBuilder().setGap(true).setIndex(expired).build());
            assertThat(events.next().getEventsList()).extracting(EventWatchesTest::name).containsExactly("b");
            assertThatThrownBy(watch(request.setFailOnGap(true))::next).hasMessageStartingWith("OUT_OF_RANGE: events:");
        }
    }

    @Test
    void flagsNoGapIfNoRequestedEventHasExpired() {
        long expired = expireAnEvent();

        assertThat(List.of(WatchEventsRequest.newBuilder(), WatchEventsRequest.newBuilder().setAfterIndex(expired),
                WatchEventsRequest.newBuilder().setSince(at(START_EPOCH_SECONDS + 100)),
                WatchEventsRequest.newBuilder().setUntil(at(START_EPOCH_SECONDS + 100))))
                .noneMatch(request -> watch(request).next().getGap());
    }

    @Test
    void theHorizonSurvivesASnapshotAndIsEstimatedFromAnOlderOne() {
        long expired = expireAnEvent();
        ClusterState state = manager.state.current();
        SnapshotHeader header = state.snapshotHeader().build();

        ClusterState upgraded = ClusterState.restore(header,
                state.records().map(record -> record.toBuilder().clearEventHorizon().build()).iterator());

        assertThat(ClusterState.restore(header, state.records().iterator()).eventHorizon().getIndex())
                .isEqualTo(expired);
        assertThat(upgraded.eventHorizon().getIndex()).isEqualTo(state.index() - 1);
        assertThat(StateDigest.of(upgraded)).isEqualTo(StateDigest.of(state));
    }

    @Test
    void aClientThatIsAheadOfTheLeaderHasAGap() {
        manager.decisions.leading(false);
        Iterator<WatchEventsResponse> events = watch(WatchEventsRequest.newBuilder().setAfterIndex(1_000));
        assertThat(events.next()).matches(first -> first.getStale() && !first.getGap() && first.getIndex() == 1_000);

        manager.decisions.leading(true);

        assertThat(next(events, WatchEventsResponse::getGap).getIndex()).isEqualTo(manager.state.current().index());
    }

    @Test
    void flagsTheLossOfTheLeaderOrFailsOnRequest() {
        Iterator<WatchEventsResponse> flagged = watch(WatchEventsRequest.newBuilder());
        Iterator<WatchEventsResponse> failing = watch(WatchEventsRequest.newBuilder().setFailOnStale(true));
        assertThat(List.of(flagged.next(), failing.next())).noneMatch(WatchEventsResponse::getStale);

        manager.quorum.leaderlessSince = Optional.of(Instant.EPOCH);

        assertThat(next(flagged, WatchEventsResponse::getStale).getStaleness().getReason()).contains("no leader");
        assertThatThrownBy(() -> next(failing, WatchEventsResponse::getStale))
                .hasMessageStartingWith("UNAVAILABLE: this manager may be out of date");
        assertThatThrownBy(control.watchCluster(WatchClusterRequest.newBuilder().setFailOnStale(true).build())::next)
                .hasMessageStartingWith("UNAVAILABLE: this manager may be out of date");
    }

    @Test
    void streamsNewEvents() {
        create("before");
        Iterator<WatchEventsResponse> events = control.watchEvents(WatchEventsRequest.getDefaultInstance());
        assertThat(events.next().getEventsList()).as("the first response arrives immediately").isEmpty();
        create("web");
        WatchEventsResponse next = next(events, response -> response.getEventsCount() > 0);
        assertThat(next.getIndex()).isEqualTo(manager.state.current().index());
        assertThat(next.getEventsList()).singleElement().satisfies(event -> {
            assertThat(event.getIndex()).isEqualTo(next.getIndex());
            assertThat(event.getType() + ' ' + event.getAction()).isEqualTo("service create");
            assertThat(event.getAttributesList()).extracting(Label::getKey, Label::getValue)
                    .containsExactly(tuple("by", "manager m1"),
                            tuple("name", "web"));
        });
    }

    @Test
    void resumesAfterTheGivenIndex() {
        create("a");
        long lastIndex = manager.state.current().index();
        create("b");
        Iterator<WatchEventsResponse> events =
                control.watchEvents(WatchEventsRequest.newBuilder().setAfterIndex(lastIndex).setSince(at(1)).build());
        assertThat(events.next().getIndex()).isEqualTo(lastIndex);
        assertThat(events.next().getEventsList()).extracting(EventWatchesTest::name).containsExactly("b");
    }

    @Test
    void replaysATimeRangeAndCompletes() {
        create("a");
        manager.state.advance(Duration.ofSeconds(50));
        create("b");
        manager.state.advance(Duration.ofSeconds(150));
        create("c");
        assertThat(pastEventNames(WatchEventsRequest.newBuilder())).containsExactly("host-m1", "a", "b");
        assertThat(pastEventNames(WatchEventsRequest.newBuilder().setSince(at(START_EPOCH_SECONDS + 50))))
                .containsExactly("b");
    }

    @ParameterizedTest
    @CsvSource({"type=service,a b", "type=service;type=node,host-m1 a b", "event=create,host-m1 a b", "event=remove,''",
        "scope=swarm;service=a,a", "scope=local,''", "service=a;service=b,a b", "node=host,host-m1", "node=a,''",
        "service=a;node=host,''", "label=name=b,b", "label=name;label=by,a b", "container=x,''"})
    void filtersAsDockerDoes(String filters, String names) {
        create("a");
        create("b");
        WatchEventsRequest.Builder request = WatchEventsRequest.newBuilder();
        for (String filter : filters.split(";")) {
            int equals = filter.indexOf('=');
            request.addFilters(
                    Label.newBuilder().setKey(filter.substring(0, equals)).setValue(filter.substring(equals + 1)));
        }
        assertThat(String.join(" ", pastEventNames(request))).isEqualTo(names);
    }

    @Test
    void worksWithoutALeader() {
        create("a");
        manager.decisions.leading(false);
        assertThat(pastEventNames(WatchEventsRequest.newBuilder())).containsExactly("host-m1", "a");
    }

    @Test
    void rejectsInvalidRequests() {
        assertThatThrownBy(
                () -> pastEventNames(WatchEventsRequest.newBuilder().addFilters(Label.newBuilder().setKey("colour"))))
                .hasMessageStartingWith(
                        "INVALID_ARGUMENT: filters: \"colour\" is not a valid filter: use one of type, event,");
        assertThatThrownBy(() -> pastEventNames(WatchEventsRequest.newBuilder().setSince(at(Long.MAX_VALUE))))
                .hasMessageStartingWith("INVALID_ARGUMENT: since: must be a time");
    }

    @Test
    void endsOnClientCancellationOrManagerShutdown() {
        Context.CancellableContext context = Context.current().withCancellation();
        context.run(() -> control.watchEvents(WatchEventsRequest.getDefaultInstance()).next());
        assertThat(manager.state.hasSubscriber("events")).isTrue();
        context.cancel(null);
        await().until(() -> !manager.state.hasSubscriber("events"));

        Iterator<WatchEventsResponse> events = control.watchEvents(WatchEventsRequest.getDefaultInstance());
        events.next();
        manager.events.close();
        assertThatThrownBy(() -> next(events, _ -> false))
                .hasMessageStartingWith("UNAVAILABLE: this manager is stopping");
    }
}

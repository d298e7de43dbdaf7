package dev.mure.agent.traffic.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.agent.routes.RouteTable;
import dev.mure.v1.CountRequests;
import dev.mure.v1.Domain;
import dev.mure.v1.Mesh;
import dev.mure.v1.RequestCounts;
import dev.mure.v1.RevisionRequests;
import dev.mure.v1.Route;
import dev.mure.v1.RouteTarget;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** Tests the counts from which rollouts are judged. */
class RequestCountersTest {
    private static final RouteTarget OLD = RouteTarget.newBuilder().setTaskId("old").setRevision(1).build();
    private static final RouteTarget NEW = RouteTarget.newBuilder().setTaskId("new").setRevision(2).build();

    private final AtomicLong nanos = new AtomicLong();
    private final RequestCounters counters = new RequestCounters(nanos::get);

    private void route(RouteTarget... targets) {
        Route route = Route.newBuilder().setServiceId("shop").addDomains(Domain.newBuilder().setName("shop.test"))
                .addAllTargets(List.of(targets)).build();
        counters.applyRoutes(new RouteTable(Map.of("shop", route), Set.of(), Mesh.getDefaultInstance()));
    }

    private void fail(RouteTarget target, Optional<Visitor> visitor) {
        RevisionCounter counter = counters.of(target).orElseThrow().revision();
        counter.countRequest(visitor, 1_000_000, false);
        counter.countError(visitor);
    }

    private List<RevisionRequests> snapshot() {
        return counters.snapshot(CountRequests.getDefaultInstance()).getRevisionsList();
    }

    @Test
    void aVisitorCountsOnceForTheVerdictButEveryTimeInTheTotals() {
        route(OLD, NEW);
        for (int i = 0; i < 50; i++) {
            fail(NEW, Optional.of(new Visitor(i % 2, false)));
        }

        assertThat(snapshot()).singleElement().satisfies(counts -> {
            assertThat(counts.getRevision()).isEqualTo(2);
            assertThat(counts.getTotal().getErrors()).isEqualTo(50);
            assertThat(counts.getJudged()).isEqualTo(RequestCounts.newBuilder().setRequests(2).setErrors(2).build());
        });
    }

    @Test
    void theLastMinuteForgetsOlderRequests() {
        route(OLD);
        fail(OLD, Optional.empty());
        nanos.addAndGet(Duration.ofSeconds(40).toNanos());
        fail(OLD, Optional.empty());
        nanos.addAndGet(Duration.ofSeconds(40).toNanos());

        assertThat(snapshot().getFirst().getLastMinute().getErrors()).isEqualTo(1);
        assertThat(snapshot().getFirst().getTotal().getErrors()).isEqualTo(2);
    }

    @Test
    void theLastTenMinutesForgetOlderRequests() {
        route(OLD);
        for (int i = 0; i < 3; i++) {
            fail(OLD, Optional.empty());
            nanos.addAndGet(Duration.ofMinutes(4).toNanos());
        }

        assertThat(snapshot().getFirst().getLastTenMinutes())
                .isEqualTo(RequestCounts.newBuilder().setRequests(2).setErrors(2).build());
    }

    @Test
    void aRevisionIsReportedForAMinuteAfterItsLastTask() {
        route(OLD, NEW);
        fail(OLD, Optional.empty());
        long warmAt = counters.of(NEW).orElseThrow().warmAtNanos();
        nanos.addAndGet(Duration.ofSeconds(30).toNanos());
        route(NEW);

        assertThat(counters.of(NEW).orElseThrow().warmAtNanos()).isEqualTo(warmAt);
        nanos.addAndGet(Duration.ofSeconds(59).toNanos());
        assertThat(snapshot()).hasSize(1);
        nanos.addAndGet(Duration.ofSeconds(2).toNanos());
        assertThat(snapshot()).isEmpty();
    }
}

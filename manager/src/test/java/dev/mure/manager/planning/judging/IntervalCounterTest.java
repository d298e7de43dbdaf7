package dev.mure.manager.planning.judging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.v1.RequestCounts;
import dev.mure.v1.RequestsCounted;
import dev.mure.v1.RevisionRequests;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IntervalCounterTest {

    private final IntervalCounter counter = new IntervalCounter("web", 3);

    private static RevisionRequests counted(long revision, long counterId, long requests) {
        return RevisionRequests.newBuilder().setServiceId("web").setRevision(revision).setCounterId(counterId)
                .setJudged(RequestCounts.newBuilder().setRequests(requests))
                .build();
    }

    private static RequestsCounted response(RevisionRequests... counters) {
        return RequestsCounted.newBuilder().addAllRevisions(List.of(counters)).build();
    }

    private String next(Map<String, RequestsCounted> responses) {
        return counter.next(responses)
                .map(interval -> interval.ofNew().getRequests() + " new, " + interval.ofOld().getRequests() + " old")
                .orElse("not measured");
    }

    @Test
    void sumsTheIncreasesOfAllNodesAndOldRevisions() {
        assertThat(next(Map.of("a", response(counted(1, 7, 500), counted(2, 8, 50)), "b", response())))
                .isEqualTo("not measured");
        assertThat(next(Map.of("a", response(counted(1, 7, 510), counted(2, 8, 52), counted(3, 9, 1)),
                "b", response(counted(3, 4, 2), counted(3, 5, 99).toBuilder().setServiceId("db").build()))))
                .isEqualTo("3 new, 12 old");
    }

    @Test
    void aRestartedAgentCountsFromZero() {
        next(Map.of("a", response(counted(2, 7, 5), counted(3, 8, 500))));

        assertThat(next(Map.of("a", response(counted(2, 17, 9), counted(3, 18, 1))))).isEqualTo("1 new, 9 old");
    }

    @Test
    void omitsANodeUntilItHasRespondedTwiceInARow() {
        next(Map.of("a", response(counted(3, 7, 10))));

        assertThat(next(Map.of())).isEqualTo("not measured");
        assertThat(next(Map.of("a", response(counted(3, 7, 900))))).isEqualTo("not measured");
        assertThat(next(Map.of("a", response(counted(3, 7, 901)), "b", response(counted(3, 8, 800)))))
                .isEqualTo("1 new, 0 old");
    }
}

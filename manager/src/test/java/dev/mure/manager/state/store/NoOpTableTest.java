package dev.mure.manager.state.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.mure.v1.Cluster;
import dev.mure.v1.Mutation;
import dev.mure.v1.NoOpRecord;
import dev.mure.v1.RequestRecord;
import dev.mure.v1.Transaction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NoOpTableTest {

    private static final ByteString DIGEST = ByteString.copyFromUtf8("remove web");

    private ClusterState state = Applier.applyAhead(ClusterState.empty(), Transaction.newBuilder()
            .addMutations(Mutation.newBuilder().setPutCluster(Cluster.newBuilder().setId("c"))).build()).state();

    @ParameterizedTest(name = "{0} polls with {1} different requests")
    @CsvSource({"alice, 1", "alice, 500", "bob, 1", "bob, 30000"})
    void aClientThatPollsDisplacesOnlyItsOwnRecords(String poller, int differentRequests) {
        apply(Transaction.newBuilder().setRequest(RequestRecord.newBuilder().setId("applied")));
        record("rejected", DIGEST, "alice");

        for (int i = 0; i < 3 * Applier.MAX_REQUESTS; i++) {
            record("poll-" + i, ByteString.copyFromUtf8("update " + i % differentRequests), poller);
        }

        assertThat(state.request("applied")).isPresent();
        assertThat(state.requestHorizon()).isZero();
        assertThat(state.noOp("rejected", DIGEST)).isPresent();
        assertThat(state.noOpTable().byKey()).hasSizeLessThanOrEqualTo(Applier.MAX_REQUESTS)
                .hasSameSizeAs(state.noOpTable().byIndex());
    }

    @Test
    void aRecordExpires() {
        record("old", DIGEST, "alice");

        apply(Transaction.newBuilder().setClockMillis(Applier.REQUEST_RETENTION_MILLIS + 1)
                .setRequest(RequestRecord.newBuilder().setId("applied")));

        assertThat(state.noOp("old", DIGEST)).isEmpty();
    }

    @Test
    void aSnapshotRetainsTheRecords() {
        record("rejected", DIGEST, "alice");

        ClusterState restored = ClusterState.restore(state.snapshotHeader().build(), state.records().iterator());

        assertThat(restored.noOp("rejected", DIGEST)).isPresent().isEqualTo(state.noOp("rejected", DIGEST));
    }

    private void record(String id, ByteString digest, String source) {
        apply(Transaction.newBuilder()
                .setNoOp(NoOpRecord.newBuilder().setId(id).setRequestDigest(digest).setSource(source)));
    }

    private void apply(Transaction.Builder transaction) {
        state = Applier.applyAhead(state, transaction.build()).state();
    }
}

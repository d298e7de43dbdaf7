package dev.mure.manager.replication.leader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import dev.mure.v1.Transaction;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DataKeyConfirmationTest {

    private static final long SINCE = 10_000;

    private ClusterState state = ClusterState.empty();
    private long now;
    private long logIndex;
    private long had;

    private final Decisions decisions = new Decisions() {
        @Override
        public boolean isLeader() {
            return true;
        }

        @Override
        public <R> R commit(Decision<R> decision, Duration timeout) throws RejectedException {
            DecisionResult<R> decided = decision.decide(state, now);
            decided.mutations().forEach(DataKeyConfirmationTest.this::apply);
            return decided.response();
        }
    };

    @ParameterizedTest
    @CsvSource({
        // newest key, settled key, key to confirm, age of the newest key, expected settled key
        "2, 1, 2, 120000, 2",
        "2, 1, 2, 119999, 1",
        "2, 2, 2, 120000, 2",
        "3, 1, 2, 120000, 1",
        "1, 0, 1, 120000, 1",
    })
    void aKeyIsSettledWhenItIsTheNewestAndNoLongerFresh(int newest, int settled, int asked, long age, int expected)
            throws RejectedException {
        encrypted(newest, settled);
        DataKeyConfirmation.confirm(asked).decide(state, SINCE + age).mutations().forEach(this::apply);
        assertThat(settled()).isEqualTo(expected);
    }

    @Test
    void withoutAClusterThereIsNothingToSettle() throws RejectedException {
        assertThat(DataKeyConfirmation.confirm(1).decide(state, SINCE).response()).isFalse();
    }

    @Test
    void itWaitsUntilEveryManagerHasTheLogAsFarAsItWasWhenTheKeyWasSeen() throws Exception {
        DataKeyConfirmation settlement = new DataKeyConfirmation(1, decisions, () -> state, () -> logIndex,
                index -> had >= index, Duration.ofSeconds(1));
        encrypted(2, 1);
        now = SINCE + 1_000_000;
        logIndex = 70;
        had = 69;
        settlement.poll();
        assertThat(settled()).isEqualTo(1);
        logIndex = 90;
        had = 70;
        settlement.poll();
        assertThat(settled()).isEqualTo(2);

        encrypted(3, 2);
        settlement.poll();
        assertThat(settled()).as("of the next key it begins anew").isEqualTo(2);
        had = 90;
        settlement.poll();
        assertThat(settled()).isEqualTo(3);
    }

    private int settled() {
        return state.cluster().orElseThrow().getEncryption().getSettledDataKeyId();
    }

    private void encrypted(int newest, int settled) {
        apply(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder()
                        .setId("c")
                        .setEncryption(ClusterEncryption.newBuilder()
                                .setDataKeyId(newest)
                                .setDataKeySinceClockMillis(SINCE)
                                .setSettledDataKeyId(settled)))
                .build());
    }

    private void apply(Mutation mutation) {
        state = Applier.applyAhead(state, Transaction.newBuilder().addMutations(mutation).build()).state();
    }
}

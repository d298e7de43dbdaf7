package dev.mure.manager.api.control.trust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.leader.Decision;
import dev.mure.manager.replication.leader.DecisionResult;
import dev.mure.manager.replication.leader.RejectedException;
import dev.mure.manager.state.store.Applier;
import dev.mure.manager.state.store.ClusterState;
import dev.mure.v1.Cluster;
import dev.mure.v1.ClusterEncryption;
import dev.mure.v1.Mutation;
import dev.mure.v1.RotateDataKeyResponse;
import dev.mure.v1.SetAutolockResponse;
import dev.mure.v1.Transaction;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class EncryptionKeysTest {

    private KeyRing ring = KeyRing.generate("c", 1, new Random(1));
    private final EncryptionKeys keys = new EncryptionKeys(() -> ring, new Random(2));
    private ClusterState state = ClusterState.empty();

    @BeforeEach
    void setUp() {
        apply(List.of(Mutation.newBuilder()
                .setPutCluster(Cluster.newBuilder()
                        .setId("c")
                        .setEpoch(7)
                        .setEncryption(ClusterEncryption.newBuilder().setDataKeyId(1).setSettledDataKeyId(1)))
                .build()));
    }

    @Test
    void enablingAutolockCreatesAnUnlockKeyAndANewDataKey() throws RejectedException {
        assertThat(keys.unlockKey(state).getUnlockKey()).isEmpty();
        SetAutolockResponse response = decide(keys.setAutolock(true));
        assertThat(response.getChanged()).isTrue();
        assertThat(response.getIndex()).isEqualTo(state.index());
        assertThat(encryption().getDataKeyId()).isEqualTo(2);
        assertThat(encryption().getSettledDataKeyId()).isEqualTo(1);
        assertThat(UnlockKey.parse(keys.unlockKey(state).getUnlockKey()))
                .isEqualTo(EncryptionKeys.unlockKeyOf(state).orElseThrow());
        assertThat(state.cluster().orElseThrow().getEpoch()).isEqualTo(7);

        String key = keys.unlockKey(state).getUnlockKey();
        assertThat(decide(keys.setAutolock(true)).getChanged()).isFalse();
        assertThat(keys.unlockKey(state).getUnlockKey()).isEqualTo(key);
        assertThat(encryption().getDataKeyId()).isEqualTo(2);
    }

    @Test
    void disablingAutolockRemovesTheUnlockKey() throws RejectedException {
        decide(keys.setAutolock(true));
        assertThat(decide(keys.setAutolock(false)).getChanged()).isTrue();
        assertThat(EncryptionKeys.unlockKeyOf(state)).isEqualTo(Optional.empty());
        assertThat(encryption().getDataKeyId()).isEqualTo(2);
    }

    @Test
    void rotatesTheUnlockKeyOnlyIfOneIsSet() throws RejectedException {
        assertThatThrownBy(() -> decide(keys.rotateUnlockKey())).isInstanceOf(RejectedException.class)
                .hasMessageContaining("no unlock key is set");
        decide(keys.setAutolock(true));
        String previousKey = keys.unlockKey(state).getUnlockKey();
        decide(keys.rotateUnlockKey());
        assertThat(keys.unlockKey(state).getUnlockKey()).isNotEqualTo(previousKey).startsWith("MUREKEY-1-");
        assertThat(encryption().getDataKeyId()).isEqualTo(3);
    }

    @Test
    void rotatesTheDataKeyToAnUnusedId() throws RejectedException {
        decide(keys.setAutolock(true));
        String unlockKey = keys.unlockKey(state).getUnlockKey();
        RotateDataKeyResponse response = decide(keys.rotateDataKey());
        assertThat(response.getDataKeyId()).isEqualTo(3);
        ring = KeyRing.generate("c", 9, new Random(3));
        assertThat(decide(keys.rotateDataKey()).getDataKeyId()).isEqualTo(10);
        assertThat(encryption().getDataKeyId()).isEqualTo(10);
        assertThat(keys.unlockKey(state).getUnlockKey()).isEqualTo(unlockKey);
    }

    @Test
    void theDataKeyIsNotStoredInTheState() throws RejectedException {
        DecisionResult<RotateDataKeyResponse> result = keys.rotateDataKey().decide(state, 0);
        var key = result.mutations().getLast().getBeginDataKey().getKey();
        apply(result.mutations());
        assertThat(state.records().map(record -> record.toByteString()))
                .noneMatch(record -> record.toString(java.nio.charset.StandardCharsets.ISO_8859_1)
                        .contains(key.toString(java.nio.charset.StandardCharsets.ISO_8859_1)));
    }

    private ClusterEncryption encryption() {
        return state.cluster().orElseThrow().getEncryption();
    }

    private <R> R decide(Decision<R> decision) throws RejectedException {
        DecisionResult<R> result = decision.decide(state, 0);
        apply(result.mutations());
        return result.response();
    }

    private void apply(List<Mutation> mutations) {
        if (!mutations.isEmpty()) {
            state = Applier.applyAhead(state, Transaction.newBuilder().addAllMutations(mutations).build()).state();
        }
    }
}

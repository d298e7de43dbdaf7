package dev.mure.manager.replication.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.manager.replication.encryption.DataKey;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.IntegrityException;
import dev.mure.manager.replication.encryption.KeyMissingException;
import dev.mure.manager.replication.encryption.KeyRing;
import dev.mure.manager.replication.encryption.LogCipher;
import dev.mure.manager.replication.raft.TestCluster;
import dev.mure.manager.replication.raft.TestKeys;
import dev.mure.manager.state.store.UnsupportedEntryException;
import dev.mure.v1.Batch;
import dev.mure.v1.Envelope;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class EntryCodecTest {

    private static final Batch BATCH = TestCluster.put(3, "a", "a name that is a secret");

    private final DataKeys keys = TestKeys.fresh();
    private final EntryCodec codec = codec(keys);

    @Test
    void roundTripsABatch() throws Exception {
        assertThat(codec.decode(codec.encode(BATCH))).isEqualTo(BATCH);
        assertThat(codec.decode(codec.encode(Batch.getDefaultInstance()))).isEqualTo(Batch.getDefaultInstance());
    }

    @Test
    void theEncodedEntryExposesNoPlaintext() {
        ByteString bytes = codec.encode(BATCH);
        assertThat(bytes.toString(StandardCharsets.ISO_8859_1)).doesNotContain("secret");
        assertThat(codec.encode(BATCH)).isNotEqualTo(bytes);
    }

    @Test
    void distinguishesMalformedEntriesFromNewerFormats() {
        assertThatThrownBy(() -> codec.decode(ByteString.EMPTY)).isInstanceOf(InvalidProtocolBufferException.class);
        assertThatThrownBy(() -> codec.decode(ByteString.copyFromUtf8("something else")))
                .isInstanceOf(InvalidProtocolBufferException.class);
        assertThatThrownBy(() -> decode(Envelope.newBuilder().setFormat(2)))
                .isInstanceOf(UnsupportedEntryException.class);
    }

    @Test
    void distinguishesAMissingKeyFromAnAlteredPayload() throws Exception {
        Envelope sealed = Envelope.parseFrom(codec.encode(BATCH).toByteArray());
        assertThatThrownBy(() -> decode(sealed.toBuilder().setKeyId(2))).isInstanceOf(KeyMissingException.class)
                .hasMessage("the log entry is encrypted with data key 2, and this manager has only 1");
        assertThatThrownBy(() -> codec(TestKeys.of(KeyRing.empty(TestCluster.CLUSTER_ID)))
                .decode(ByteString.copyFrom(sealed.toByteArray()))).isInstanceOf(KeyMissingException.class)
                .hasMessage("the log entry is encrypted with data key 1, and this manager has none");
        List<Envelope.Builder> altered = List.of(
                sealed.toBuilder().setPayload(flipBit(sealed.getPayload())),
                sealed.toBuilder().setPayload(sealed.getPayload().substring(0, sealed.getPayload().size() - 1)),
                sealed.toBuilder().clearPayload(),
                sealed.toBuilder().setNonce(flipBit(sealed.getNonce())),
                sealed.toBuilder().clearNonce(),
                sealed.toBuilder().setSalt(flipBit(sealed.getSalt())),
                sealed.toBuilder().clearSalt());
        for (Envelope.Builder envelope : altered) {
            assertThatThrownBy(() -> decode(envelope)).isInstanceOf(IntegrityException.class)
                    .hasMessageContaining("the log entry is damaged or was altered");
        }
    }

    @Test
    void rejectsAnEntryOfAnotherClusterWithTheSameKey() throws Exception {
        KeyRing otherCluster = KeyRing.empty("another cluster").with(TestKeys.RING.keys().values());
        ByteString bytes = codec(TestKeys.of(otherCluster)).encode(BATCH);
        assertThatThrownBy(() -> codec.decode(bytes)).isInstanceOf(IntegrityException.class);
    }

    @Test
    void stillDecodesUnencryptedEntries() throws Exception {
        ByteString plaintext = codec(TestKeys.of(KeyRing.empty(TestCluster.CLUSTER_ID))).encode(BATCH);
        assertThat(plaintext.toString(StandardCharsets.ISO_8859_1)).contains("secret");
        assertThat(codec.decode(plaintext)).isEqualTo(BATCH);
    }

    @Test
    void encryptsWithTheNewestKeyAndDecryptsWithAny() throws Exception {
        ByteString before = codec.encode(BATCH);
        keys.add(List.of(DataKey.of(2, "two".repeat(11).substring(0, 32).getBytes(StandardCharsets.US_ASCII))));
        ByteString after = codec.encode(BATCH);
        assertThat(Envelope.parseFrom(before.toByteArray()).getKeyId()).isEqualTo(1);
        assertThat(Envelope.parseFrom(after.toByteArray()).getKeyId()).isEqualTo(2);
        assertThat(codec.decode(before)).isEqualTo(BATCH);
        assertThat(codec.decode(after)).isEqualTo(BATCH);
        assertThat(codec.decode(before)).isEqualTo(BATCH);
    }

    @Test
    void neverReusesASaltAndNoncePair() throws Exception {
        Set<Object> used = new HashSet<>();
        for (EntryCodec process : List.of(codec, TestKeys.codec(), TestKeys.codec())) {
            for (int i = 0; i < 100; i++) {
                Envelope sealed = Envelope.parseFrom(process.encode(BATCH).toByteArray());
                assertThat(used.add(List.of(sealed.getSalt(), sealed.getNonce()))).isTrue();
                assertThat(codec.decode(ByteString.copyFrom(sealed.toByteArray()))).isEqualTo(BATCH);
            }
        }
    }

    private Batch decode(Envelope.Builder envelope) throws IOException {
        return codec.decode(ByteString.copyFrom(envelope.build().toByteArray()));
    }

    private static com.google.protobuf.ByteString flipBit(com.google.protobuf.ByteString bytes) {
        byte[] copy = bytes.toByteArray();
        copy[copy.length / 2] ^= 1;
        return com.google.protobuf.ByteString.copyFrom(copy);
    }

    private static EntryCodec codec(DataKeys keys) {
        return new EntryCodec(new LogCipher(keys));
    }
}

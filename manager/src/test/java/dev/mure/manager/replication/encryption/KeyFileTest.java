package dev.mure.manager.replication.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.mure.node.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyFileTest {

    private static final String CLUSTER = "c1";

    @TempDir
    Path dir;

    private final SecureRandom random = new SecureRandom();
    private final KeyRing ring = KeyRing.generate(CLUSTER, 1, random);
    private final UnlockKey lock = UnlockKey.generate(random);
    private final UnlockKey other = UnlockKey.generate(random);
    private KeyFile file;

    @BeforeEach
    void open() throws IOException {
        file = new KeyFile(DataDirectory.open(dir), random);
    }

    @Test
    void whatIsNotLockedIsReadWithTheKeyBesideIt() throws Exception {
        file.create(ring);
        assertThat(file.isLocked()).isFalse();
        assertThat(file.open(CLUSTER, Optional.empty()).ring()).isEqualTo(ring);
        assertThat(file.open(CLUSTER, Optional.of(other)).ring()).isEqualTo(ring);
        assertThat(names()).containsExactlyInAnyOrder("data-keys", "data-keys.kek");
    }

    @Test
    void onlyTheOwnerReadsThem() throws Exception {
        file.create(ring);
        for (String name : names()) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(dir.resolve(name))))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void whatIsLockedIsReadWithTheUnlockKeyOnly() throws Exception {
        DataKeys keys = file.create(ring);
        keys.lockWith(new KeyLock(Optional.of(lock), 5));
        assertThat(file.isLocked()).isTrue();
        assertThat(names()).containsExactly("data-keys");
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.empty())).isInstanceOf(LockedException.class);
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.of(other))).isInstanceOf(WrongUnlockKeyException.class)
                .hasMessageContaining("invalid key provided");
        assertThat(file.open(CLUSTER, Optional.of(lock)).ring()).isEqualTo(ring);
    }

    @Test
    void theLockIsExchangedAndTakenAway() throws Exception {
        DataKeys keys = file.create(ring);
        keys.lockWith(new KeyLock(Optional.of(lock), 5));
        file.open(CLUSTER, Optional.of(lock)).lockWith(new KeyLock(Optional.of(other), 6));
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.of(lock))).isInstanceOf(WrongUnlockKeyException.class);
        file.open(CLUSTER, Optional.of(other)).lockWith(new KeyLock(Optional.empty(), 7));
        assertThat(file.open(CLUSTER, Optional.empty()).ring()).isEqualTo(ring);
    }

    /** A manager that has just started applies an old state first. */
    @Test
    void anOlderStateDoesNotChangeTheLock() throws Exception {
        file.create(ring).lockWith(new KeyLock(Optional.of(lock), 5));
        DataKeys again = file.open(CLUSTER, Optional.of(lock));
        again.lockWith(new KeyLock(Optional.empty(), 4));
        again.lockWith(new KeyLock(Optional.of(other), 5));
        assertThat(file.open(CLUSTER, Optional.of(lock)).ring()).isEqualTo(ring);
    }

    @Test
    void aKeyThatIsAddedIsThereAfterwardsLockedAsTheOthers() throws Exception {
        DataKeys keys = file.create(ring);
        DataKey second = DataKey.generate(2, random);
        keys.add(List.of(second));
        assertThat(file.open(CLUSTER, Optional.empty()).ring()).isEqualTo(ring.with(List.of(second)));
        keys.lockWith(new KeyLock(Optional.of(lock), 5));
        keys.add(List.of(DataKey.generate(3, random)));
        assertThat(file.open(CLUSTER, Optional.of(lock)).ring().newestId()).isEqualTo(3);
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.empty())).isInstanceOf(LockedException.class);
    }

    /** The key must not be stored unlocked even briefly. */
    @Test
    void aKeyThatComesWithALockIsNeverKeptWithoutIt() throws Exception {
        DataKeys keys = file.open(CLUSTER, Optional.empty());
        keys.add(ring.keys().values(), new KeyLock(Optional.of(lock), 5));
        assertThat(names()).containsExactly("data-keys");
        assertThat(file.open(CLUSTER, Optional.of(lock)).ring()).isEqualTo(ring);
        keys.add(List.of(DataKey.generate(2, random)), new KeyLock(Optional.empty(), 4));
        assertThat(file.open(CLUSTER, Optional.of(lock)).ring().newestId()).isEqualTo(2);
    }

    @Test
    void neitherFileShowsAKey() throws Exception {
        file.create(ring).lockWith(new KeyLock(Optional.of(lock), 5));
        String content = HexFormat.of().formatHex(Files.readAllBytes(dir.resolve("data-keys")));
        assertThat(content).doesNotContain(HexFormat.of().formatHex(ring.newest().orElseThrow().encoded()));
        assertThat(Files.readString(dir.resolve("data-keys"))).doesNotContain(lock.format().substring(10));
    }

    @Test
    void aDirectoryWithoutTheFileBelongsToAClusterThatEncryptsNothing() throws Exception {
        DataKeys keys = file.open(CLUSTER, Optional.empty());
        assertThat(keys.ring()).isEqualTo(KeyRing.empty(CLUSTER));
        keys.lockWith(new KeyLock(Optional.of(lock), 5));
        assertThat(names()).isEmpty();
        keys.add(ring.keys().values());
        assertThat(file.open(CLUSTER, Optional.empty()).ring()).isEqualTo(ring);
    }

    @Test
    void damageAndAbsenceAreToldWithAWayOut() throws Exception {
        file.create(ring);
        String whole = Files.readString(dir.resolve("data-keys"));
        for (String damaged : List.of("", "cluster=c1\n", whole.replace("keys=", "keys=AAAA"),
                whole.replace("nonce=", "nonce=AAAA"), whole.replace("salt=", "salt=?"))) {
            Files.writeString(dir.resolve("data-keys"), damaged);
            assertThatThrownBy(() -> file.open(CLUSTER, Optional.empty())).isInstanceOf(IOException.class)
                    .hasMessageContaining(dir.resolve("data-keys") + " is damaged");
        }
        Files.writeString(dir.resolve("data-keys"), whole);
        assertThatThrownBy(() -> file.open("c2", Optional.empty())).hasMessageContaining("belongs to cluster c1");
        Files.delete(dir.resolve("data-keys.kek"));
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.empty()))
                .hasMessageContaining("data-keys.kek is missing: bring it back, or empty");
    }

    @Test
    void aCrashBetweenTheTwoFilesLosesNothing() throws Exception {
        DataKeys keys = file.create(ring);
        byte[] beside = Files.readAllBytes(dir.resolve("data-keys.kek"));
        keys.lockWith(new KeyLock(Optional.of(lock), 5));
        // Simulates a crash before the KEK file was deleted.
        Files.write(dir.resolve("data-keys.kek"), beside);
        assertThatThrownBy(() -> file.open(CLUSTER, Optional.empty())).isInstanceOf(LockedException.class);
        DataKeys again = file.open(CLUSTER, Optional.of(lock));
        again.add(List.of(DataKey.generate(2, random)));
        assertThat(names()).containsExactly("data-keys");
    }

    @Test
    void aKeyThatCantBeKeptIsNotAdded() {
        DataKeys keys = new DataKeys(ring, KeyLock.NONE, (kept, with) -> {
            throw new IOException("disk full");
        }, random);
        assertThatThrownBy(() -> keys.add(List.of(DataKey.generate(2, random)))).isInstanceOf(IOException.class);
        assertThat(keys.ring()).isEqualTo(ring);
    }

    @Test
    void unlockKeysHaveAForm() {
        assertThat(lock.format()).matches("MUREKEY-1-[A-Za-z0-9+/]{43}");
        assertThat(UnlockKey.parse(" " + lock.format() + "\n")).isEqualTo(lock);
        assertThat(lock.toString()).doesNotContain(lock.format().substring(10));
        for (String wrong : List.of("", "MUREKEY-1-", lock.format() + "A", lock.format().substring(1), "MUREKEY-2-x")) {
            assertThatThrownBy(() -> UnlockKey.parse(wrong)).isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("mure swarm unlock-key");
        }
    }

    @Test
    void onlySoManyKeysAreKept() {
        KeyRing many = ring;
        for (int id = 2; id <= 40; id++) {
            many = many.with(List.of(DataKey.generate(id, random)));
        }
        assertThat(many.keys()).hasSize(KeyRing.MAX_KEYS);
        assertThat(many.keys().firstKey()).isEqualTo(9);
        assertThat(many.toString()).startsWith("9, 10").endsWith("40");
    }

    private List<String> names() throws IOException {
        try (var all = Files.list(dir)) {
            return all.map(path -> path.getFileName().toString()).toList();
        }
    }
}

package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.node.DataDirectory;
import dev.mure.node.DurableFiles;
import dev.mure.v1.DataKeyRing;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.random.RandomGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * Stores a manager's data keys, encrypted, in the file {@code data-keys} of its data directory. With autolock they are
 * encrypted with the unlock key, which is stored nowhere on this host; without autolock, with the key encryption key
 * (KEK) in {@code data-keys.kek}. Both files are readable only by their owner.
 */
public final class KeyFile {

    private static final String FILE = "data-keys";
    private static final String KEK_FILE = "data-keys.kek";
    /** The names of the files in the data directory. */
    public static final List<String> FILES = List.of(FILE, KEK_FILE);
    private static final String PURPOSE = "mure key file";

    private final Path file;
    private final Path kekFile;
    private final RandomGenerator random;

    /** The parsed file. */
    private record Content(String clusterId, boolean locked, long since, ByteString salt, ByteString nonce,
            ByteString keys) {}

    /**
     * Refers to a node's key file without reading it.
     *
     * @param random a cryptographically secure source of keys
     */
    public KeyFile(DataDirectory node, RandomGenerator random) {
        file = node.resolve(FILE);
        kekFile = node.resolve(KEK_FILE);
        this.random = random;
    }

    /** Returns the file's path, for messages. */
    public Path path() {
        return file;
    }

    /** True if the file can be decrypted only with the unlock key. */
    public boolean isLocked() throws IOException {
        return Files.exists(file) && read().locked;
    }

    /** Stores the keys of a new cluster, unlocked. They are durable when this method returns. */
    public DataKeys create(KeyRing ring) throws IOException {
        return create(ring, KeyLock.NONE);
    }

    /** Stores keys under a lock. They are durable when this method returns. */
    public DataKeys create(KeyRing ring, KeyLock lock) throws IOException {
        write(ring, lock);
        return new DataKeys(ring, lock, this::write, random);
    }

    /**
     * Loads the keys. Returns an empty ring if the file does not exist, as with versions that predate encryption.
     *
     * @param clusterId the cluster that the directory belongs to
     * @param unlockKey the unlock key, if the user provided one; ignored if the file is not locked
     * @throws LockedException if the file is locked and no key was provided
     * @throws WrongUnlockKeyException if the file is locked with a different key
     * @throws IOException if the file cannot be read
     */
    public DataKeys open(String clusterId, Optional<UnlockKey> unlockKey)
            throws IOException, LockedException, WrongUnlockKeyException {
        if (!Files.exists(file)) {
            return new DataKeys(KeyRing.empty(clusterId), KeyLock.NONE, this::write, random);
        }
        Content content = read();
        if (!content.clusterId.equals(clusterId)) {
            throw corruptFile("it belongs to cluster " + content.clusterId);
        }
        if (!content.locked) {
            return openWithKek(content);
        }
        return openWithUnlockKey(content,
                unlockKey.orElseThrow(() -> new LockedException("the data keys in " + file + " are locked")));
    }

    /**
     * Loads the keys from a locked file.
     *
     * @throws WrongUnlockKeyException if the file is locked with a different key
     * @throws IOException if the file cannot be read
     */
    public DataKeys unlock(String clusterId, UnlockKey key) throws IOException, WrongUnlockKeyException {
        try {
            return open(clusterId, Optional.of(key));
        } catch (LockedException e) {
            throw new IllegalStateException("a key was given", e);
        }
    }

    private DataKeys openWithKek(Content content) throws IOException {
        try {
            return load(content, Optional.empty(), readKek());
        } catch (IntegrityException e) {
            throw corruptFile(kekFile.getFileName() + " does not decrypt it");
        }
    }

    private DataKeys openWithUnlockKey(Content content, UnlockKey key) throws IOException, WrongUnlockKeyException {
        try {
            return load(content, Optional.of(key), key.secret());
        } catch (IntegrityException e) {
            throw new WrongUnlockKeyException();
        }
    }

    private DataKeys load(Content content, Optional<UnlockKey> lock, SecretKey key) throws IOException {
        return new DataKeys(decrypt(content, key), new KeyLock(lock, content.since), this::write, random);
    }

    /** Moves the key files to another directory, to keep them with the log that they decrypt. */
    public void moveTo(Path directory) throws IOException {
        for (Path source : new Path[]{file, kekFile}) {
            if (Files.exists(source)) {
                Files.move(source, directory.resolve(source.getFileName()), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /**
     * Writes the key file. The KEK file is created before the key file needs it, and deleted only once the key file no
     * longer does.
     */
    private void write(KeyRing ring, KeyLock lock) throws IOException {
        boolean locked = lock.key().isPresent();
        if (!locked && !Files.exists(kekFile)) {
            DurableFiles.replace(kekFile, base64(randomBytes(DataKey.BYTES)) + "\n");
        }
        SecretKey key = locked ? lock.key().get().secret() : readKek();
        byte[] salt = randomBytes(MessageKey.SALT_BYTES);
        byte[] nonce = randomBytes(MessageKey.NONCE_BYTES);
        byte[] sealed = MessageKey.derive(key, salt, PURPOSE)
                .seal(nonce, associatedData(ring.clusterId(), locked), ring.toProto().toByteArray());
        DurableFiles.replace(file, """
                cluster=%s
                locked=%s
                since=%d
                salt=%s
                nonce=%s
                keys=%s
                """.formatted(ring.clusterId(), locked, lock.sinceIndex(), base64(salt), base64(nonce),
                base64(sealed)));
        if (locked && Files.deleteIfExists(kekFile)) {
            DurableFiles.sync(DurableFiles.directoryOf(file));
        }
    }

    private KeyRing decrypt(Content content, SecretKey key) throws IntegrityException, IOException {
        byte[] ring = MessageKey.derive(key, content.salt.toByteArray(), PURPOSE)
                .open(content.nonce.toByteArray(), associatedData(content.clusterId, content.locked),
                        content.keys.toByteArray(), file.toString());
        try {
            return KeyRing.empty(content.clusterId).with(KeyRing.keys(DataKeyRing.parseFrom(ring)));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw corruptFile(String.valueOf(e.getMessage()));
        }
    }

    private static byte[] associatedData(String clusterId, boolean locked) {
        return (clusterId + ' ' + locked).getBytes(StandardCharsets.UTF_8);
    }

    private SecretKey readKek() throws IOException {
        if (!Files.exists(kekFile)) {
            throw new IOException(kekFile + " is missing: restore it, or empty " + DurableFiles.directoryOf(file)
                    + " and join as a new manager");
        }
        try {
            return new SecretKeySpec(Base64.getDecoder().decode(Files.readString(kekFile).strip()), "HKDF");
        } catch (IllegalArgumentException e) {
            throw new IOException(kekFile + " is damaged: restore it, or empty " + DurableFiles.directoryOf(file)
                    + " and join as a new manager", e);
        }
    }

    private Content read() throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(Files.readString(file)));
            return new Content(requiredProperty(properties, "cluster"),
                    Boolean.parseBoolean(requiredProperty(properties, "locked")),
                    Long.parseLong(requiredProperty(properties, "since")),
                    base64Property(properties, "salt"),
                    base64Property(properties, "nonce"),
                    base64Property(properties, "keys"));
        } catch (IllegalArgumentException e) {
            throw corruptFile(String.valueOf(e.getMessage()));
        }
    }

    private ByteString base64Property(Properties properties, String name) throws IOException {
        return ByteString.copyFrom(Base64.getDecoder().decode(requiredProperty(properties, name)));
    }

    private String requiredProperty(Properties properties, String name) throws IOException {
        String value = properties.getProperty(name);
        if (value == null || value.isBlank()) {
            throw corruptFile("no " + name + " in it");
        }
        return value;
    }

    private IOException corruptFile(String reason) {
        return new IOException(file + " is damaged (" + reason + "): restore it, or empty "
                + DurableFiles.directoryOf(file) + " and join as a new manager");
    }

    private byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}

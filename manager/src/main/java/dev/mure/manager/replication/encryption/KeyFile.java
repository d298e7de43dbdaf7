package dev.mure.manager.replication.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.mure.node.DataDirectory;
import dev.mure.node.DurableFile;
import dev.mure.v1.DataKeyRing;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Base64;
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

    private static final String PURPOSE = "mure key file";

    private final Path file;
    private final Path besideIt;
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
        file = node.resolve("data-keys");
        besideIt = node.resolve("data-keys.kek");
        this.random = random;
    }

    /** Returns the file's path, for messages. */
    public Path path() {
        return file;
    }

    /** True if the file can be decrypted only with the unlock key. */
    public boolean locked() throws IOException {
        return Files.exists(file) && read().locked;
    }

    /** Stores the keys of a new cluster, unlocked. They are durable when this method returns. */
    public DataKeys create(KeyRing ring) throws IOException {
        write(ring, KeyLock.NONE);
        return new DataKeys(ring, KeyLock.NONE, this::write, random);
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
    public DataKeys open(String clusterId, Optional<UnlockKey> given)
            throws IOException, LockedException, WrongUnlockKeyException {
        if (!Files.exists(file)) {
            return new DataKeys(KeyRing.empty(clusterId), KeyLock.NONE, this::write, random);
        }
        Content content = read();
        if (!content.clusterId.equals(clusterId)) {
            throw damaged("it belongs to cluster " + content.clusterId);
        }
        if (!content.locked) {
            return openedWithWhatIsBeside(content);
        }
        return unlocked(content,
                given.orElseThrow(() -> new LockedException("the data keys in " + file + " are locked")));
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

    private DataKeys openedWithWhatIsBeside(Content content) throws IOException {
        try {
            return opened(content, Optional.empty(), readBesideIt());
        } catch (IntegrityException e) {
            throw damaged(besideIt.getFileName() + " does not open it");
        }
    }

    private DataKeys unlocked(Content content, UnlockKey key) throws IOException, WrongUnlockKeyException {
        try {
            return opened(content, Optional.of(key), key.secret());
        } catch (IntegrityException e) {
            throw new WrongUnlockKeyException();
        }
    }

    private DataKeys opened(Content content, Optional<UnlockKey> lock, SecretKey key) throws IOException {
        return new DataKeys(decrypted(content, key), new KeyLock(lock, content.since), this::write, random);
    }

    /** Moves the key files to another directory, to keep them with the log that they decrypt. */
    public void moveTo(Path directory) throws IOException {
        for (Path part : new Path[]{file, besideIt}) {
            if (Files.exists(part)) {
                Files.move(part, directory.resolve(part.getFileName()), StandardCopyOption.ATOMIC_MOVE);
            }
        }
    }

    /**
     * Writes the key file. The KEK file is created before the key file needs it, and deleted only once the key file no
     * longer does.
     */
    private void write(KeyRing ring, KeyLock lock) throws IOException {
        boolean locked = lock.key().isPresent();
        if (!locked && !Files.exists(besideIt)) {
            DurableFile.replace(besideIt, base64(bytes(DataKey.BYTES)) + "\n");
        }
        SecretKey key = locked ? lock.key().get().secret() : readBesideIt();
        byte[] salt = bytes(MessageKey.SALT_BYTES);
        byte[] nonce = bytes(MessageKey.NONCE_BYTES);
        byte[] sealed = MessageKey.derive(key, salt, PURPOSE)
                .seal(nonce, associated(ring.clusterId(), locked), ring.message().toByteArray());
        DurableFile.replace(file, """
                cluster=%s
                locked=%s
                since=%d
                salt=%s
                nonce=%s
                keys=%s
                """.formatted(ring.clusterId(), locked, lock.since(), base64(salt), base64(nonce), base64(sealed)));
        if (locked && Files.deleteIfExists(besideIt)) {
            DurableFile.syncDirectory(DurableFile.directoryOf(file));
        }
    }

    private KeyRing decrypted(Content content, SecretKey key) throws IntegrityException, IOException {
        byte[] ring = MessageKey.derive(key, content.salt.toByteArray(), PURPOSE)
                .open(content.nonce.toByteArray(), associated(content.clusterId, content.locked),
                        content.keys.toByteArray(), file.toString());
        try {
            return KeyRing.empty(content.clusterId).with(KeyRing.keys(DataKeyRing.parseFrom(ring)));
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw damaged(String.valueOf(e.getMessage()));
        }
    }

    private static byte[] associated(String clusterId, boolean locked) {
        return (clusterId + ' ' + locked).getBytes(StandardCharsets.UTF_8);
    }

    private SecretKey readBesideIt() throws IOException {
        if (!Files.exists(besideIt)) {
            throw new IOException(besideIt + " is missing: bring it back, or empty " + DurableFile.directoryOf(file)
                    + " and join as a new manager");
        }
        try {
            return new SecretKeySpec(Base64.getDecoder().decode(Files.readString(besideIt).strip()), "HKDF");
        } catch (IllegalArgumentException e) {
            throw new IOException(besideIt + " is damaged: bring it back, or empty " + DurableFile.directoryOf(file)
                    + " and join as a new manager", e);
        }
    }

    private Content read() throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(Files.readString(file)));
            return new Content(value(properties, "cluster"), Boolean.parseBoolean(value(properties, "locked")),
                    Long.parseLong(value(properties, "since")),
                    decoded(properties, "salt"),
                    decoded(properties, "nonce"),
                    decoded(properties, "keys"));
        } catch (IllegalArgumentException e) {
            throw damaged(String.valueOf(e.getMessage()));
        }
    }

    private ByteString decoded(Properties properties, String name) throws IOException {
        return ByteString.copyFrom(Base64.getDecoder().decode(value(properties, name)));
    }

    private String value(Properties properties, String name) throws IOException {
        String value = properties.getProperty(name);
        if (value == null || value.isBlank()) {
            throw damaged("no " + name + " in it");
        }
        return value;
    }

    private IOException damaged(String why) {
        return new IOException(file + " is damaged (" + why + "): bring it back, or empty "
                + DurableFile.directoryOf(file) + " and join as a new manager");
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }
}

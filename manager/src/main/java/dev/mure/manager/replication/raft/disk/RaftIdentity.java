package dev.mure.manager.replication.raft.disk;

import dev.mure.node.DataDirectory;
import dev.mure.node.Directories;
import dev.mure.node.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A member's identity, fixed for the lifetime of its data directory. A wiped directory becomes a new member with a new
 * peer id, because a member that has lost its votes must not return under its old id.
 *
 * @param clusterId the cluster's id
 * @param groupId the id of the cluster's Raft group
 * @param peerId {@code <node id>-<incarnation>}, never reused
 */
public record RaftIdentity(String clusterId, UUID groupId, String peerId) {

    private static final String FILE = DataDirectory.MANAGER_IDENTITY;
    /** Marker file, written before the log is created and deleted after the identity is written. */
    private static final String CREATION_MARKER = "raft-identity.forming";

    /** The names of a member's files in the data directory; the identity is the last. */
    public static final List<String> MEMBER_FILES =
            List.of(RaftSettings.RAFT_DIR, AppliedIndexFile.FILE, VotersFile.FILE, FILE);

    /** Generates the identity of a new member. */
    public static RaftIdentity generate(String clusterId, UUID groupId, String nodeId) {
        long incarnation = new SecureRandom().nextLong() & Long.MAX_VALUE;
        return new RaftIdentity(clusterId, groupId, nodeId + "-" + Long.toString(incarnation, 36));
    }

    /**
     * Loads the identity from a data directory; empty if the directory belongs to no cluster yet.
     *
     * @throws RaftStartException if the identity cannot be read, or if only one of identity and log exists
     */
    public static Optional<RaftIdentity> load(RaftSettings settings) throws RaftStartException {
        Path file = settings.dataDir().resolve(FILE);
        try {
            if (!Files.exists(file)) {
                requireNoLog(settings);
                return Optional.empty();
            }
            RaftIdentity identity = parse(file, Files.readString(file));
            Path vote = VoteFile.path(identity.groupDir(settings).resolve("current"));
            if (!Files.exists(vote)) {
                throw new RaftStartException(file + " says that this manager is " + identity.peerId() + ", but " + vote
                        + " is missing: restore " + settings.raftDir() + ", or empty " + settings.dataDir()
                        + " and join as a new manager");
            }
            return Optional.of(identity);
        } catch (IOException e) {
            throw new RaftStartException("can't read " + file + ": " + e, e);
        }
    }

    /** True if a data directory belongs to a member. Read-only. */
    public static boolean existsIn(Path dataDir) {
        return Files.exists(dataDir.resolve(FILE));
    }

    /**
     * Returns the HOST:PORT at which the peers know the member of a data directory; empty if there is no member, or it
     * was never admitted. Read-only, so it is safe while a manager is running in the directory.
     *
     * @throws RaftStartException if the identity cannot be read
     */
    public static Optional<String> addressIn(Path dataDir) throws RaftStartException {
        Path file = dataDir.resolve(FILE);
        try {
            if (!Files.exists(file)) {
                return Optional.empty();
            }
            RaftIdentity identity = parse(file, Files.readString(file));
            return VotersFile.addressOf(identity.peerId(), VotersFile.path(dataDir),
                    VotersFile.ratisPath(dataDir.resolve(RaftSettings.RAFT_DIR), identity));
        } catch (IOException e) {
            throw new RaftStartException("can't read " + file + ": " + e, e);
        }
    }

    /**
     * Fails if there is a log, unless its creation was never completed: such a log holds nothing that was acknowledged,
     * and is deleted.
     */
    private static void requireNoLog(RaftSettings settings) throws RaftStartException, IOException {
        if (Files.exists(settings.dataDir().resolve(CREATION_MARKER))) {
            Directories.deleteTree(settings.raftDir());
        } else if (!Directories.list(settings.raftDir()).isEmpty()) {
            throw new RaftStartException(settings.raftDir() + " holds a log, but " + settings.dataDir().resolve(FILE)
                    + " is missing: restore it, or empty " + settings.dataDir() + " and join as a new manager");
        }
    }

    /**
     * Marks the log as being created, so that the next start begins from scratch if the process dies before
     * {@link #commit}.
     */
    public static void beginCreation(RaftSettings settings) throws IOException {
        Files.createDirectories(settings.dataDir());
        DurableFiles.replace(settings.dataDir().resolve(CREATION_MARKER), new byte[0]);
        for (Path stale : List.of(AppliedIndexFile.path(settings), VotersFile.path(settings))) {
            Files.deleteIfExists(stale);
        }
        Files.createDirectories(settings.raftDir());
    }

    /** Syncs the log directories, then writes the identity. */
    public void commit(RaftSettings settings) throws IOException {
        DurableFiles.sync(groupDir(settings).resolve("current"));
        DurableFiles.sync(groupDir(settings));
        DurableFiles.sync(settings.raftDir());
        String content = """
                cluster=%s
                group=%s
                peer=%s
                checksum=%s
                """.formatted(clusterId, groupId, peerId, checksum());
        DurableFiles.replace(settings.dataDir().resolve(FILE), content);
        Files.deleteIfExists(settings.dataDir().resolve(CREATION_MARKER));
    }

    /**
     * Detaches the data directory from the cluster, after the member has been closed. The identity and the log are
     * moved to an archive directory, in case they are needed.
     *
     * @return the archive directory
     */
    public Path archive(RaftSettings settings) throws IOException {
        Path archiveDir = settings.dataDir().resolve("raft-left-" + peerId);
        Directories.deleteTree(archiveDir);
        Files.createDirectories(archiveDir);
        // Move the identity first: a log without one is not mistaken for a member.
        Files.move(settings.dataDir().resolve(FILE), archiveDir.resolve(FILE));
        Files.move(settings.raftDir(), archiveDir.resolve("raft"));
        DurableFiles.sync(settings.dataDir());
        return archiveDir;
    }

    /**
     * True if this member was ever admitted to the cluster. A member whose join was aborted or killed has never seen a
     * term. A member with corrupt files counts as admitted, and its start reports the corruption.
     *
     * @throws RaftStartException if the files cannot be read
     */
    public boolean isAdmitted(RaftSettings settings) throws RaftStartException {
        Path current = groupDir(settings).resolve("current");
        try {
            return VoteFile.readTerm(VoteFile.path(current)) > 0;
        } catch (LogDamagedException e) {
            return true;
        } catch (IOException e) {
            throw new RaftStartException("can't read " + current + ": " + e, e);
        }
    }

    /** Deletes a directory that {@link #archive} created. */
    public static void deleteArchive(Path archiveDir) throws IOException {
        Directories.deleteTree(archiveDir);
    }

    public Path groupDir(RaftSettings settings) {
        return settings.raftDir().resolve(groupId.toString());
    }

    private static RaftIdentity parse(Path file, String content) throws RaftStartException, IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(content));
            RaftIdentity identity = new RaftIdentity(requiredProperty(file, properties, "cluster"),
                    UUID.fromString(requiredProperty(file, properties, "group")),
                    requiredProperty(file, properties, "peer"));
            if (!identity.checksum().equals(properties.getProperty("checksum", identity.checksum()))) {
                throw new RaftStartException(file + " is damaged: its checksum is wrong; " + remedy(file));
            }
            return identity;
        } catch (IllegalArgumentException e) {
            throw new RaftStartException(file + " is damaged: " + e.getMessage() + "; " + remedy(file), e);
        }
    }

    private String checksum() {
        CRC32C crc = new CRC32C();
        crc.update((clusterId + " " + groupId + " " + peerId).getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }

    private static String remedy(Path file) {
        return "restore it, or empty " + file.getParent() + " and join as a new manager";
    }

    private static String requiredProperty(Path file, Properties properties, String key) throws RaftStartException {
        String value = properties.getProperty(key);
        if (value == null || value.isBlank()) {
            throw new RaftStartException(file + " is damaged: no " + key + " in it; " + remedy(file));
        }
        return value;
    }
}

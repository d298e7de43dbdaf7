package dev.mure.manager.replication.raft.disk;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;

/** Reads the file in which Ratis stores the current term and this member's vote in that term. */
public final class VoteFile {

    private VoteFile() {}

    /** Returns the file's path. */
    public static Path path(Path current) {
        return current.resolve("raft-meta");
    }

    /**
     * Rejects a stale file: a member that has lost a term could vote in it a second time.
     *
     * @param minTerm a term that this member has definitely reached
     * @throws LogDamagedException if the file cannot be parsed, or holds an older term
     */
    public static void requireTerm(Path current, long minTerm) throws IOException {
        long term = readTerm(path(current));
        if (term < minTerm) {
            throw new LogDamagedException(path(current) + " records term " + term + ", but this manager was in term "
                    + minTerm);
        }
    }

    /** Returns the highest term that this member has seen; 0 if none. */
    public static long readTerm(Path file) throws IOException {
        Properties properties = new Properties();
        try {
            properties.load(new StringReader(Files.readString(file, StandardCharsets.UTF_8)));
            if (properties.getProperty("votedFor") == null) {
                throw new LogDamagedException(file + " does not contain this manager's vote");
            }
            return Long.parseLong(properties.getProperty("term", ""));
        } catch (IllegalArgumentException | java.nio.charset.CharacterCodingException e) {
            throw new LogDamagedException(file + " does not contain a term");
        }
    }
}

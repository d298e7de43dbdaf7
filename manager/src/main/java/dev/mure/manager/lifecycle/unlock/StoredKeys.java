package dev.mure.manager.lifecycle.unlock;

import dev.mure.manager.api.common.Statuses;
import dev.mure.manager.api.http.HttpApiServer;
import dev.mure.manager.lifecycle.start.StartupException;
import dev.mure.manager.replication.encryption.DataKeys;
import dev.mure.manager.replication.encryption.KeyFile;
import dev.mure.manager.replication.encryption.LockedException;
import dev.mure.manager.replication.encryption.UnlockKey;
import dev.mure.manager.replication.encryption.WrongUnlockKeyException;
import dev.mure.node.DataDirectory;
import java.io.IOException;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** The data keys in the directory of a manager, for a process that begins. */
public record StoredKeys(DataDirectory directory, RandomGenerator random) {

    /**
     * The keys; while they are locked the Unix socket is open, so that somebody can unlock them.
     *
     * @param given the unlock key, where somebody gave one
     * @param socket where it is
     */
    public DataKeys await(String clusterId, Optional<UnlockKey> given, HttpApiServer.Socket socket)
            throws IOException, StartupException, InterruptedException {
        KeyFile file = new KeyFile(directory, random);
        return given.isEmpty() && file.locked()
                ? new UnlockServer(socket, file, clusterId).awaitKey()
                : open(clusterId, given);
    }

    /**
     * The keys, unlocked.
     *
     * @param given the unlock key, where somebody gave one
     * @throws StartupException with one line that says what is missing or wrong
     */
    public DataKeys open(String clusterId, Optional<UnlockKey> given) throws IOException, StartupException {
        KeyFile file = new KeyFile(directory, random);
        try {
            return file.open(clusterId, given);
        } catch (LockedException e) {
            throw new StartupException(Statuses.line(e) + ": give the unlock key with --unlock-key-file or $"
                    + UnlockKeyOption.VARIABLE);
        } catch (WrongUnlockKeyException e) {
            throw new StartupException(Statuses.line(e));
        }
    }
}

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

/** Loads the data keys from a manager's data directory at startup. */
public record StoredKeys(DataDirectory directory, RandomGenerator random) {

    /**
     * Returns the keys. While they are locked, serves the Unix socket and blocks until an operator unlocks them.
     *
     * @param unlockKey the unlock key, if one was given
     * @param socket the socket to serve
     */
    public DataKeys await(String clusterId, Optional<UnlockKey> unlockKey, HttpApiServer.Socket socket)
            throws IOException, StartupException, InterruptedException {
        KeyFile file = new KeyFile(directory, random);
        return unlockKey.isEmpty() && file.isLocked()
                ? new UnlockServer(socket, file, clusterId).awaitKey()
                : open(clusterId, unlockKey);
    }

    /**
     * Returns the unlocked keys.
     *
     * @param unlockKey the unlock key, if one was given
     * @throws StartupException with a one-line message if the unlock key is missing or wrong
     */
    public DataKeys open(String clusterId, Optional<UnlockKey> unlockKey) throws IOException, StartupException {
        KeyFile file = new KeyFile(directory, random);
        try {
            return file.open(clusterId, unlockKey);
        } catch (LockedException e) {
            throw new StartupException(Statuses.message(e) + ": give the unlock key with --unlock-key-file or $"
                    + UnlockKeyOption.VARIABLE);
        } catch (WrongUnlockKeyException e) {
            throw new StartupException(Statuses.message(e));
        }
    }
}

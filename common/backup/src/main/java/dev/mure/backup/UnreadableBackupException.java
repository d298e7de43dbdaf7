package dev.mure.backup;

import java.io.IOException;

/**
 * Thrown when a file is not a backup that this release can read. The one-line message describes the problem and omits
 * the file name.
 */
public final class UnreadableBackupException extends IOException {

    private static final long serialVersionUID = 1L;

    UnreadableBackupException(String message) {
        super(message);
    }
}

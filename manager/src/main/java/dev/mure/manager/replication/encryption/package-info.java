/**
 * Encryption of a manager's stored data: the data keys, the ciphers for log entries and snapshots, and the key file.
 * Depends on neither Raft nor the API packages.
 */
@NullMarked
package dev.mure.manager.replication.encryption;

import org.jspecify.annotations.NullMarked;

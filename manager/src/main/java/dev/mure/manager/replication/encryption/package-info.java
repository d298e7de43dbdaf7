/**
 * The keys with which a manager encrypts what it stores: log entries and snapshots, and the file that keeps the keys themselves.
 * Knows nothing of Raft and of doors.
 */
@NullMarked
package dev.mure.manager.replication.encryption;

import org.jspecify.annotations.NullMarked;

/**
 * A member's on-disk data: log, snapshots, votes and identity. Whenever the process is killed, each file is either
 * complete or absent.
 */
@NullMarked
package dev.mure.manager.replication.raft.disk;

import org.jspecify.annotations.NullMarked;

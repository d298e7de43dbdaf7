/** Raft members under partitions, pauses, failed writes and message races. */
@NullMarked
package dev.mure.manager.replication.raft.faults;

import org.jspecify.annotations.NullMarked;

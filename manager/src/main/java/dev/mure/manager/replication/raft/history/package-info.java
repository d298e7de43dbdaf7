/** Exchanges histories between Raft members, and separates the members whose histories conflict. */
@NullMarked
package dev.mure.manager.replication.raft.history;

import org.jspecify.annotations.NullMarked;

/** Workarounds for Ratis behaviour that does not suit a production cluster, and access control for the Raft port. */
@NullMarked
package dev.mure.manager.replication.raft.workarounds;

import org.jspecify.annotations.NullMarked;

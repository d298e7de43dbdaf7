/** The voting configuration, and the rules for removing a voter or transferring leadership. Pure. */
@NullMarked
package dev.mure.manager.replication.raft.voters;

import org.jspecify.annotations.NullMarked;

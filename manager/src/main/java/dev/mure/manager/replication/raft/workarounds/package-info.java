/** What Ratis does otherwise than a cluster in production needs it, and who may talk to it. */
@NullMarked
package dev.mure.manager.replication.raft.workarounds;

import org.jspecify.annotations.NullMarked;

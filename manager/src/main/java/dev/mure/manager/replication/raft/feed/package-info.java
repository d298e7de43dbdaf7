/** Publishes the applied state to readers and subscribers. */
@NullMarked
package dev.mure.manager.replication.raft.feed;

import org.jspecify.annotations.NullMarked;

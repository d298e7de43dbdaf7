/**
 * Raft replication: one log of batches, which every manager applies in the same order. This package manages the cluster
 * membership, opens and closes {@link dev.mure.manager.replication.raft.LeaderTerm}s, publishes each applied state
 * through {@link dev.mure.manager.replication.raft.feed.StateFeed}, and writes and loads snapshots. It is the only
 * package that uses Apache Ratis, and exposes no Ratis types.
 *
 * <p>Related packages: {@code store} defines how a batch changes the state, and does not depend on this package;
 * {@code leader} proposes through a term; {@code dispatcher} and {@code api} read from the feed; the main class starts
 * a member, and exits the process when {@link dev.mure.manager.replication.raft.RaftMember#fatalError()} completes.
 */
@NullMarked
package dev.mure.manager.replication.raft;

import org.jspecify.annotations.NullMarked;

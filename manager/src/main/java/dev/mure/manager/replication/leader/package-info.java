/**
 * The leader's work: evaluates decisions in order against the pending state, runs the planners on the changes, and
 * commits both together. There is one loop per term, and it is closed permanently when the term ends.
 *
 * <p>Related packages: {@code raft} opens and closes terms and commits entries; {@code orchestrator}, {@code rollout}
 * and {@code scheduler} contain the planners; {@code api} and {@code dispatcher} submit decisions through
 * {@link dev.mure.manager.replication.leader.Decisions}.
 */
@NullMarked
package dev.mure.manager.replication.leader;

import org.jspecify.annotations.NullMarked;

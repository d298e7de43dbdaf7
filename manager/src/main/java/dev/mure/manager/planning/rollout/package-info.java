/**
 * Rolling updates: moves a service's slots to another revision a few at a time, counts failures, and pauses or
 * completes. All progress is stored in the {@code Rollout} object in the state, so a new leader continues exactly where
 * the old one stopped.
 *
 * <p>Related packages: {@code planning} has the contract and the shared views; {@code orchestrator} restarts failed
 * tasks and starts prepared ones; {@code api} resumes a paused rollout with
 * {@link dev.mure.manager.planning.rollout.RolloutControl}.
 */
@NullMarked
package dev.mure.manager.planning.rollout;

import org.jspecify.annotations.NullMarked;

/**
 * Code shared by all planners: the {@link dev.mure.manager.planning.Planner} contract, the round that runs planners to
 * a fixed point, and the views of the state that their rules use (slots, the effective state of a task, the current
 * spec of a service).
 *
 * <p>Pure: the inputs are the state, the changes and the state clock; the outputs are mutations and wake-up times.
 * Depends only on {@code store} and the schema. {@code orchestrator}, {@code rollout} and {@code scheduler} build on
 * this package, and {@code leader} runs it.
 */
@NullMarked
package dev.mure.manager.planning;

import org.jspecify.annotations.NullMarked;

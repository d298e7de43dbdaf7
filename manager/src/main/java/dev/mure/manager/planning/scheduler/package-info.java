/**
 * Assigns tasks to nodes: filters the nodes that can accept a task, and picks the best. Pure.
 *
 * <p>Related packages: {@code planning} has the contract; {@code orchestrator} and {@code rollout} create the pending
 * tasks.
 */
@NullMarked
package dev.mure.manager.planning.scheduler;

import org.jspecify.annotations.NullMarked;

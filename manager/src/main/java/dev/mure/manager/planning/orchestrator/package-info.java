/**
 * Turns services into tasks: maintains a service's slots, replaces terminated and lost tasks, starts prepared tasks and
 * prunes history. Each planner handles one concern; {@link dev.mure.manager.planning.orchestrator.Planners} lists all
 * planners of a manager in order.
 *
 * <p>Related packages: {@code planning} has the contract and the shared views, {@code rollout} moves slots between
 * revisions, {@code scheduler} assigns tasks to nodes, and {@code leader} runs the planners.
 */
@NullMarked
package dev.mure.manager.planning.orchestrator;

import org.jspecify.annotations.NullMarked;

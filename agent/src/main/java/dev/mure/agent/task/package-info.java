/**
 * Supervises the tasks assigned to this node: turns desired and observed state into calls to
 * {@link dev.mure.agent.runtime} and status reports. {@link dev.mure.agent.task.TaskStateMachine}, a pure function,
 * decides the next step; {@code session} delivers the assignments and sends the statuses.
 */
@NullMarked
package dev.mure.agent.task;

import org.jspecify.annotations.NullMarked;

package dev.mure.manager.planning;

import dev.mure.v1.Task;
import java.util.Optional;

/**
 * Permits a plan to start a gated task. Only the {@code StartGate} creates one, which an architecture test enforces.
 *
 * @param afterStopOf a task on the same node, which must terminate before the agent starts this one
 */
public record StartPermit(Task task, Optional<Task> afterStopOf) {}

package dev.mure.agent.runtime;

/**
 * Identifies a container.
 *
 * @param taskId the task that the container was created for
 * @param id the runtime's id for the container
 */
public record ContainerRef(String taskId, String id) {}

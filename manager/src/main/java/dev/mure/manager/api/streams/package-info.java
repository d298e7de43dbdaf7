/**
 * Logs, exec and port forwarding for running tasks: streams from a client, through this manager, to the task's agent.
 */
@NullMarked
package dev.mure.manager.api.streams;

import org.jspecify.annotations.NullMarked;

/**
 * Runs tasks as plain processes, for hosts without a container engine. There is no isolation: each task only gets its
 * own working directory, environment and session. All state is in files, so that a restarted agent finds the running
 * tasks and the exit codes of the others. Implements {@link dev.mure.agent.runtime.ContainerRuntime}.
 */
@NullMarked
package dev.mure.agent.runtime.process;

import org.jspecify.annotations.NullMarked;

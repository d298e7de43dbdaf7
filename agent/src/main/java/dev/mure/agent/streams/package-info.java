/**
 * Logs, exec and port forwarding for this node's tasks, served over calls that the agent makes to the requesting
 * manager.
 */
@NullMarked
package dev.mure.agent.streams;

import org.jspecify.annotations.NullMarked;

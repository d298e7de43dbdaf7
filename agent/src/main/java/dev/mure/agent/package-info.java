/**
 * The agent, which runs on every node: joins a cluster, runs the containers assigned to the node, and reports their
 * status.
 *
 * <p>This package parses the command line and wires up the components: {@link dev.mure.agent.session} communicates with
 * the managers, {@link dev.mure.agent.task} supervises tasks, and {@link dev.mure.agent.runtime} runs containers.
 */
@NullMarked
package dev.mure.agent;

import org.jspecify.annotations.NullMarked;

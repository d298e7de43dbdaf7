/**
 * Address management for overlay networks: free ranges, the mesh numbers of nodes, and the addresses of tasks and
 * services. Pure.
 *
 * <p>Related packages: {@code scheduler} assigns a task's addresses together with its node; {@code traffic} builds the
 * routes that are sent to agents.
 */
@NullMarked
package dev.mure.manager.planning.network;

import org.jspecify.annotations.NullMarked;

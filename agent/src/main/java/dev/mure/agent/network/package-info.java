/**
 * Connects containers on different nodes through encrypted overlay networks.
 * {@link dev.mure.agent.network.NodeNetworks} is the entry point for the agent.
 *
 * <p>{@link dev.mure.agent.network.DataPath} computes the desired state of kernel and engine without accessing either.
 * The other classes reconcile the actual state with it, repeatedly, because other software changes that state too. The
 * kernel forwards the traffic, so networks keep working while the agent is down.
 */
@NullMarked
package dev.mure.agent.network;

import org.jspecify.annotations.NullMarked;

/**
 * The ingress proxy: accepts connections on published ports and forwards each to a serving task, either on this node or
 * through the agent of another node.
 *
 * <p>{@link dev.mure.agent.traffic.ports.PortListeners} accepts the connections,
 * {@link dev.mure.agent.traffic.ports.LoadBalancer} selects the task, and
 * {@link dev.mure.agent.traffic.tunnel.TunnelServer} accepts connections from other agents. None of this needs root or
 * changes the host's configuration.
 */
@NullMarked
package dev.mure.agent.traffic;

import org.jspecify.annotations.NullMarked;

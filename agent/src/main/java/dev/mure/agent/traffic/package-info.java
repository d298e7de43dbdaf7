/**
 * Published ports: takes connections to them and passes each on to a task that serves, on this node or by way of its agent on another one.
 *
 * <p>{@link dev.mure.agent.traffic.ports.LoadBalancer} answers where a connection goes, {@link dev.mure.agent.traffic.ports.PortListeners} takes them, {@link
 * dev.mure.agent.traffic.tunnel.TunnelServer} is where other agents come in. All of it needs no root and changes nothing of the machine.
 */
@NullMarked
package dev.mure.agent.traffic;

import org.jspecify.annotations.NullMarked;

/**
 * Tunnels between agents: the server through which other agents reach this node's tasks, and the dialers that reach the
 * tasks of other nodes.
 */
@NullMarked
package dev.mure.agent.traffic.tunnel;

import org.jspecify.annotations.NullMarked;

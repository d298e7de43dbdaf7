/** From agent to agent: the door through which others reach the tasks of this node, and the ways to those of others. */
@NullMarked
package dev.mure.agent.traffic.tunnel;

import org.jspecify.annotations.NullMarked;

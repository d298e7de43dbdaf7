/** Published ports: the listeners on this node, and the selection of a task for each client. */
@NullMarked
package dev.mure.agent.traffic.ports;

import org.jspecify.annotations.NullMarked;

/** UDP datagrams, their flows, and their framing on a tunnel connection. */
@NullMarked
package dev.mure.agent.traffic.datagrams;

import org.jspecify.annotations.NullMarked;

/** Shared building blocks for proxied connections: relaying, keep-alive, limits and closing. */
@NullMarked
package dev.mure.agent.traffic.connections;

import org.jspecify.annotations.NullMarked;

/** Simulates many nodes in one process, using the agent's real session and supervision code on a no-op runtime. */
@NullMarked
package dev.mure.it.fleet;

import org.jspecify.annotations.NullMarked;

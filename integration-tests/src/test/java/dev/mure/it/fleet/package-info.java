/** Many nodes in one process: the agent's own sessions and supervision, on a runtime that runs nothing. */
@NullMarked
package dev.mure.it.fleet;

import org.jspecify.annotations.NullMarked;

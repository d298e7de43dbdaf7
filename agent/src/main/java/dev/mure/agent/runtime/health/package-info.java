/** Docker's rules for health checks, for the checks that the agent performs itself. */
@NullMarked
package dev.mure.agent.runtime.health;

import org.jspecify.annotations.NullMarked;

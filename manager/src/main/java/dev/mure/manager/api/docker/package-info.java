/** Docker's API of a swarm, in front of the Control API: same callers, limits and log. No HTTP server in here. */
@NullMarked
package dev.mure.manager.api.docker;

import org.jspecify.annotations.NullMarked;

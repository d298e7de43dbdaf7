/**
 * Docker's swarm API, translated to the Control API, whose callers, limits and call log it shares. The HTTP server is
 * in another package.
 */
@NullMarked
package dev.mure.manager.api.docker;

import org.jspecify.annotations.NullMarked;

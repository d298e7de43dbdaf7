/**
 * Computes the routes by which nodes proxy traffic from published ports to tasks, and lets tasks stop without losing a
 * connection: a task first leaves the routes, and is asked to stop once no node uses older routes. Pure.
 *
 * <p>Related packages: {@code dispatcher} sends the routes and collects the agents' acknowledgements; {@code leader}
 * evaluates the acknowledgements.
 */
@NullMarked
package dev.mure.manager.planning.traffic;

import org.jspecify.annotations.NullMarked;

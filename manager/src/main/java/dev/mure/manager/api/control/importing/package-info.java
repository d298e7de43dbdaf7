/**
 * Imports services from a Docker Swarm: checks that they would be accepted, reports their progress, and allows them to
 * start.
 *
 * <p>Managers never contact the swarm; only {@code mure import} does.
 */
@NullMarked
package dev.mure.manager.api.control.importing;

import org.jspecify.annotations.NullMarked;

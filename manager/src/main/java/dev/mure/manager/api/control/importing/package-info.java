/**
 * Services that come from a Docker Swarm: whether they would be taken, how far they are, and the word that they may start.
 *
 * <p>Managers never talk to the swarm: {@code mure import} does.
 */
@NullMarked
package dev.mure.manager.api.control.importing;

import org.jspecify.annotations.NullMarked;

/** A real Docker Swarm alongside a Mure cluster, and tests that migrate services between them. */
@NullMarked
package dev.mure.it.swarm;

import org.jspecify.annotations.NullMarked;

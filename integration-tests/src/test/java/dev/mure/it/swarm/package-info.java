/** A real Docker Swarm beside a cluster of Mure, and services that move between them. */
@NullMarked
package dev.mure.it.swarm;

import org.jspecify.annotations.NullMarked;

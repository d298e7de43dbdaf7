/** What a real Docker Swarm answers, as values, and the specs with which its services stop and go on again. Pure. */
@NullMarked
package dev.mure.docker.swarm;

import org.jspecify.annotations.NullMarked;

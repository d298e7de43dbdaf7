/** Models the responses of a real Docker Swarm, and builds the specs that stop and resume its services. Pure. */
@NullMarked
package dev.mure.docker.swarm;

import org.jspecify.annotations.NullMarked;

/**
 * Implements {@link dev.mure.agent.runtime.ContainerRuntime} with a Docker Engine on this host. The only package that
 * depends on the Docker library.
 */
@NullMarked
package dev.mure.agent.runtime.docker;

import org.jspecify.annotations.NullMarked;

/**
 * The interface to the container runtime on this host, and its value types. {@code runtime.docker} and
 * {@code runtime.process} implement it; {@code task} calls it. Independent of managers and sessions.
 */
@NullMarked
package dev.mure.agent.runtime;

import org.jspecify.annotations.NullMarked;

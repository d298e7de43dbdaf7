/** The connection to a container engine, and the classification of its errors. */
@NullMarked
package dev.mure.agent.runtime.docker.engine;

import org.jspecify.annotations.NullMarked;

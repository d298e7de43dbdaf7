/** The Docker socket proxy: serves the node's engine and the cluster through one socket. */
@NullMarked
package dev.mure.agent.dockerapi;

import org.jspecify.annotations.NullMarked;

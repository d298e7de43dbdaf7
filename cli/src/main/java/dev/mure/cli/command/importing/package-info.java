/**
 * {@code mure import}: reads a Docker Swarm and the Mure cluster, and executes the steps that the {@code plan} package
 * derives from them. The command keeps no state of its own.
 */
@NullMarked
package dev.mure.cli.command.importing;

import org.jspecify.annotations.NullMarked;

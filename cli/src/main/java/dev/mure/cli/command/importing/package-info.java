/** {@code mure import}: reads a Docker Swarm and the cluster, and carries out what {@code plan} makes of them. It keeps nothing itself. */
@NullMarked
package dev.mure.cli.command.importing;

import org.jspecify.annotations.NullMarked;

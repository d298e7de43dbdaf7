/** The {@code swarm} commands, which manage cluster membership and trust. */
@NullMarked
package dev.mure.cli.command.swarm;

import org.jspecify.annotations.NullMarked;

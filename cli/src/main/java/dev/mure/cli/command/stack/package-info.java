/** The {@code stack} commands, which manage the services of an application as a unit. */
@NullMarked
package dev.mure.cli.command.stack;

import org.jspecify.annotations.NullMarked;

/** The names of the objects that a command takes: for completion, and for hints after a near miss. */
@NullMarked
package dev.mure.cli.command.names;

import org.jspecify.annotations.NullMarked;

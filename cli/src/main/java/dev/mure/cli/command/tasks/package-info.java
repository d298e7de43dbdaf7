/** The task table that several command groups share. */
@NullMarked
package dev.mure.cli.command.tasks;

import org.jspecify.annotations.NullMarked;

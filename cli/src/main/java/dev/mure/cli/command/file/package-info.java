/** The {@code secret} and {@code config} commands. */
@NullMarked
package dev.mure.cli.command.file;

import org.jspecify.annotations.NullMarked;

/** The {@code domain} commands. */
@NullMarked
package dev.mure.cli.command.domain;

import org.jspecify.annotations.NullMarked;

/** Applications as one: the noun {@code stack}. */
@NullMarked
package dev.mure.cli.command.stack;

import org.jspecify.annotations.NullMarked;

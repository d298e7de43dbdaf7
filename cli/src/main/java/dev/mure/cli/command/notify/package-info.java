/** The {@code notify} commands. */
@NullMarked
package dev.mure.cli.command.notify;

import org.jspecify.annotations.NullMarked;

/** {@code mure events}: streams cluster events. */
@NullMarked
package dev.mure.cli.command.events;

import org.jspecify.annotations.NullMarked;

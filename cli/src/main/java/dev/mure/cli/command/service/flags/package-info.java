/** The flags of {@code service create} and {@code service update}, and how each edits a spec. */
@NullMarked
package dev.mure.cli.command.service.flags;

import org.jspecify.annotations.NullMarked;

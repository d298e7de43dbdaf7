/** The manual: {@code mure help}, and the reference and man pages that are generated from the commands. */
@NullMarked
package dev.mure.cli.command.manual;

import org.jspecify.annotations.NullMarked;

/** The manual: {@code mure help}, and the reference and the man pages that are made of the commands themselves. */
@NullMarked
package dev.mure.cli.command.manual;

import org.jspecify.annotations.NullMarked;

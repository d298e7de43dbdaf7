/** {@code mure completion}: shell completion scripts. */
@NullMarked
package dev.mure.cli.command.completion;

import org.jspecify.annotations.NullMarked;

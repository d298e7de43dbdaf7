/**
 * The {@code mure} CLI: resolves the command, runs it, and turns its exceptions into a one-line message and an exit
 * code.
 */
@NullMarked
package dev.mure.cli;

import org.jspecify.annotations.NullMarked;

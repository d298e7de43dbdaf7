/** Formats and parses values: sizes, times, tables, states. Pure, and independent of commands. */
@NullMarked
package dev.mure.cli.format;

import org.jspecify.annotations.NullMarked;

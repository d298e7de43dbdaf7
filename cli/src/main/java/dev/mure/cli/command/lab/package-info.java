/** The noun {@code lab}: a cluster on this machine that is there to be broken. */
@NullMarked
package dev.mure.cli.command.lab;

import org.jspecify.annotations.NullMarked;

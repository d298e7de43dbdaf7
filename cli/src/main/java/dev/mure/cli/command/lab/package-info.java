/** The noun {@code lab}: a cluster on this machine that is there to be broken, and {@code mure demo}, which is a script for one. */
@NullMarked
package dev.mure.cli.command.lab;

import org.jspecify.annotations.NullMarked;

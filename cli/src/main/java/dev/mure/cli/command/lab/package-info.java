/**
 * The {@code lab} commands, which run a local cluster for fault injection, and {@code mure demo}, which runs a script
 * in a lab.
 */
@NullMarked
package dev.mure.cli.command.lab;

import org.jspecify.annotations.NullMarked;

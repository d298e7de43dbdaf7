/**
 * Shared infrastructure of all commands: declaration, flag parsing and invocation. Each noun has its own subpackage.
 */
@NullMarked
package dev.mure.cli.command;

import org.jspecify.annotations.NullMarked;

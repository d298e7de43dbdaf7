/** {@code mure network …}: manages the networks in which services reach each other. */
@NullMarked
package dev.mure.cli.command.network;

import org.jspecify.annotations.NullMarked;

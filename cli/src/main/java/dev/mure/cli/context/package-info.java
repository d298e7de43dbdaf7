/**
 * Contexts: named connection settings in the user's configuration directory, each with manager addresses and a client
 * certificate.
 */
@NullMarked
package dev.mure.cli.context;

import org.jspecify.annotations.NullMarked;

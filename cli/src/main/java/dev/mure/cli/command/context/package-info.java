/** The {@code mure context} commands: named connection settings for clusters, with Docker's terminology. */
@NullMarked
package dev.mure.cli.command.context;

import org.jspecify.annotations.NullMarked;

/** {@code mure volume …}: locates and manages the data of services. */
@NullMarked
package dev.mure.cli.command.volume;

import org.jspecify.annotations.NullMarked;

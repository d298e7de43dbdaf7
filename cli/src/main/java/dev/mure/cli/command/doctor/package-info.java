/** {@code mure doctor}: checks that a host meets the requirements of a node. */
@NullMarked
package dev.mure.cli.command.doctor;

import org.jspecify.annotations.NullMarked;

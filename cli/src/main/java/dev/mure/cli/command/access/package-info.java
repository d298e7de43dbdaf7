/** Commands that access running tasks: exec, port forwarding and logs. */
@NullMarked
package dev.mure.cli.command.access;

import org.jspecify.annotations.NullMarked;

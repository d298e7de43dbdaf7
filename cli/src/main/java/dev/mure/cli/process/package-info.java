/** The CLI's interface to the process that starts it: streams, environment variables, time and the exit code. */
@NullMarked
package dev.mure.cli.process;

import org.jspecify.annotations.NullMarked;

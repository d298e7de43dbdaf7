/** Test doubles for the CLI's environment: managers, the clock and the process. */
@NullMarked
package dev.mure.cli.testing;

import org.jspecify.annotations.NullMarked;

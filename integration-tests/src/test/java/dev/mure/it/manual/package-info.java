/** Runs the commands in the manual exactly as written. */
@NullMarked
package dev.mure.it.manual;

import org.jspecify.annotations.NullMarked;

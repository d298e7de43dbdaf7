/**
 * A real cluster on this host, with fault injection. Used by {@code mure lab}, {@code mure demo}, the testkit and
 * Mure's own tests.
 */
@NullMarked
package dev.mure.lab;

import org.jspecify.annotations.NullMarked;

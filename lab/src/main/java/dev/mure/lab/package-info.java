/**
 * A real cluster on this host, with fault injection. Used by {@code mure lab}, {@code mure demo}, the testkit and
 * Mure's own tests.
 *
 * <p>Start with {@link dev.mure.lab.Lab}. Anything marked {@link dev.mure.lab.internal.Internal} is not supported API.
 */
@NullMarked
package dev.mure.lab;

import org.jspecify.annotations.NullMarked;

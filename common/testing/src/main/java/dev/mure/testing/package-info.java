/** Test support that several modules share. */
@NullMarked
package dev.mure.testing;

import org.jspecify.annotations.NullMarked;

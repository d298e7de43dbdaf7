/** The message, digest and commit by which users tell releases apart. */
@NullMarked
package dev.mure.spec.release;

import org.jspecify.annotations.NullMarked;

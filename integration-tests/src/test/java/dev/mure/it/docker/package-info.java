/** A private container engine with locally built images. Uses {@code http}. */
@NullMarked
package dev.mure.it.docker;

import org.jspecify.annotations.NullMarked;

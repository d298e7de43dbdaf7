/** The syntax of image references. */
@NullMarked
package dev.mure.spec.image;

import org.jspecify.annotations.NullMarked;

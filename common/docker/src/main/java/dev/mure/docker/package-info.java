/** Converts between Mure's schema and Docker's text formats and JSON. */
@NullMarked
package dev.mure.docker;

import org.jspecify.annotations.NullMarked;

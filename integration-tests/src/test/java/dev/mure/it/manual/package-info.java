/** Pages of the manual, typed as they stand. */
@NullMarked
package dev.mure.it.manual;

import org.jspecify.annotations.NullMarked;

/** The operations of {@code bench everyday}, and the means to compare their costs with those of peers. */
@NullMarked
package dev.mure.it.bench.everyday;

import org.jspecify.annotations.NullMarked;

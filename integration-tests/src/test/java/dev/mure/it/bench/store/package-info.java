/** The replicated stores whose write rates are compared. */
@NullMarked
package dev.mure.it.bench.store;

import org.jspecify.annotations.NullMarked;

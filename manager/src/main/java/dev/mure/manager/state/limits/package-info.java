/**
 * What callers can't exceed, in one place: sizes, counts, rates, times. The table in docs/developers/limits.md names each.
 *
 * <p>Neighbours: {@code api}, {@code http} and {@code dispatcher} enforce it.
 */
@NullMarked
package dev.mure.manager.state.limits;

import org.jspecify.annotations.NullMarked;

/**
 * All limits on callers, in one place: sizes, counts, rates and timeouts. The table in docs/developers/limits.md lists
 * each one.
 *
 * <p>Related packages: {@code api}, {@code http} and {@code dispatcher} enforce the limits.
 */
@NullMarked
package dev.mure.manager.state.limits;

import org.jspecify.annotations.NullMarked;

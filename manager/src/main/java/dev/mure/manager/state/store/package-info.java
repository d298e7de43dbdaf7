/**
 * The replicated state as an immutable value, and the only way to change it:
 * {@link dev.mure.manager.state.store.Applier} takes a state and a batch of transactions, and returns the next state
 * with its delta.
 *
 * <p>Pure: no clock, randomness, I/O or threads. The package depends only on the schema ({@code dev.mure.v1}); every
 * other package of the manager may depend on it.
 */
@NullMarked
package dev.mure.manager.state.store;

import org.jspecify.annotations.NullMarked;

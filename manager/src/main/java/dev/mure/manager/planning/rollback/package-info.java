/**
 * The rules of rollbacks: which releases are bad, to which revision or deployment a rollback returns, and what it keeps.
 * Pure.
 *
 * <p>A service's rollback then runs as a rollout, in {@code rollout}, and a stack's in {@code operations.stack}.
 */
@NullMarked
package dev.mure.manager.planning.rollback;

import org.jspecify.annotations.NullMarked;

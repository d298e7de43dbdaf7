/**
 * Predicts the effect of an update before it is committed, by running the real planners in virtual time against
 * simulated agents that react immediately and never fail. Also measures recent task start times, on which the estimates
 * are based. Pure.
 *
 * <p>Depends on the planners and the store; called by {@code api}.
 */
@NullMarked
package dev.mure.manager.planning.forecast;

import org.jspecify.annotations.NullMarked;

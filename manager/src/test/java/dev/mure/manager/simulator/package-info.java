/**
 * Deterministic simulator that runs the real planners, store and planning round on one thread, with one seed and in
 * virtual time. Leaders fail with unknown outcomes; agents, images and messages misbehave; clients send arbitrary
 * requests. The invariants are checked after each step, and convergence to the desired state is checked at the end,
 * after the faults have stopped.
 */
@NullMarked
package dev.mure.manager.simulator;

import org.jspecify.annotations.NullMarked;

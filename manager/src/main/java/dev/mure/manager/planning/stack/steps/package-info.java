/**
 * Evaluates the steps of a stack's deployment or rollback: which may start, why the others wait, and whether one has
 * failed. The changes themselves are the same as those of the corresponding single-service requests. Pure.
 */
@NullMarked
package dev.mure.manager.planning.stack.steps;

import org.jspecify.annotations.NullMarked;

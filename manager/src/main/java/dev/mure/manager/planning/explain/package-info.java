/**
 * Explains why objects are not in their desired state and what to do about it. Causes are derived from the cluster
 * state, and each is described in the subpackage that detects it. All problem descriptions in {@code mure explain}, listings
 * and the API come from here. Pure.
 */
@NullMarked
package dev.mure.manager.planning.explain;

import org.jspecify.annotations.NullMarked;

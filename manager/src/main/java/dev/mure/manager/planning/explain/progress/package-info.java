/** Builds the views of rollouts: their progress, waits and estimates. */
@NullMarked
package dev.mure.manager.planning.explain.progress;

import org.jspecify.annotations.NullMarked;

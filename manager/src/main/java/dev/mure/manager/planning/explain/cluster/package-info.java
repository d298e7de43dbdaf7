/** Finds the problems of the managers, and of nodes that are unavailable. */
@NullMarked
package dev.mure.manager.planning.explain.cluster;

import org.jspecify.annotations.NullMarked;

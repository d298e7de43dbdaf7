/** Builds new tasks, and decides whether they may start. Pure. */
@NullMarked
package dev.mure.manager.planning.start;

import org.jspecify.annotations.NullMarked;

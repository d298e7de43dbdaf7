/** Builds new tasks, and decides whether their data lets them start. Pure. */
@NullMarked
package dev.mure.manager.planning.start;

import org.jspecify.annotations.NullMarked;

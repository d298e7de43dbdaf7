/** Decides whether tasks may stop, and which go first. Pure. */
@NullMarked
package dev.mure.manager.planning.stop;

import org.jspecify.annotations.NullMarked;

/** Decides whether a node has applied entries that a state's history lacks, and whether managers' states differ. Pure. */
@NullMarked
package dev.mure.manager.state.history;

import org.jspecify.annotations.NullMarked;

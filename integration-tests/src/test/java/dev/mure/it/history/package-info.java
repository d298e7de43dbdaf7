/** Histories of Control API calls, and a linearizability checker for them. */
@NullMarked
package dev.mure.it.history;

import org.jspecify.annotations.NullMarked;

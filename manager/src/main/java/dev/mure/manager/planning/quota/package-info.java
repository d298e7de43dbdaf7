/** The quota of the state: its default, and the heap that a state needs. */
@NullMarked
package dev.mure.manager.planning.quota;

import org.jspecify.annotations.NullMarked;

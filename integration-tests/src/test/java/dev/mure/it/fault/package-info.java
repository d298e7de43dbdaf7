/** Fault injection for managers, and the invariants that must hold under each fault. */
@NullMarked
package dev.mure.it.fault;

import org.jspecify.annotations.NullMarked;

/** The virtual time and the trace of a simulation. */
@NullMarked
package dev.mure.manager.simulator.support;

import org.jspecify.annotations.NullMarked;

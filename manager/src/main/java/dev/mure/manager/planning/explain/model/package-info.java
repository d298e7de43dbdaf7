/** The parts of an explanation: its kind, cause, advice and subject. */
@NullMarked
package dev.mure.manager.planning.explain.model;

import org.jspecify.annotations.NullMarked;

/** Moves, backs up and restores the volume of a real database. */
@NullMarked
package dev.mure.it.volumes;

import org.jspecify.annotations.NullMarked;

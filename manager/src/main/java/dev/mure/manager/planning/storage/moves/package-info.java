/** Advances the moves and restores of volumes through their phases. Pure. */
@NullMarked
package dev.mure.manager.planning.storage.moves;

import org.jspecify.annotations.NullMarked;

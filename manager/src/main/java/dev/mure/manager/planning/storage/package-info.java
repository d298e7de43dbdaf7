/** Combines what its subpackages know: where data is, its moves and its backups. Pure. */
@NullMarked
package dev.mure.manager.planning.storage;

import org.jspecify.annotations.NullMarked;

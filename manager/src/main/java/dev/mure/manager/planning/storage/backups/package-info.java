/** Plans the backups of volumes, their verification, and the moves of their repositories. Pure. */
@NullMarked
package dev.mure.manager.planning.storage.backups;

import org.jspecify.annotations.NullMarked;

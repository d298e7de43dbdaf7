/** Tracks where the data of volumes and bind mounts is, and the resulting restrictions on the tasks that use it. Pure. */
@NullMarked
package dev.mure.manager.planning.storage.location;

import org.jspecify.annotations.NullMarked;

/** Serializes the state as the content of a backup: the same records as in a snapshot, as one byte stream. */
@NullMarked
package dev.mure.manager.replication.backup;

import org.jspecify.annotations.NullMarked;

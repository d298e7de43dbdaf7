/**
 * The file format of cluster backups. {@link dev.mure.backup.BackupWriter} writes a file atomically, and
 * {@link dev.mure.backup.BackupReader} reads it after verifying its checksum. The content is opaque to this package.
 */
@NullMarked
package dev.mure.backup;

import org.jspecify.annotations.NullMarked;

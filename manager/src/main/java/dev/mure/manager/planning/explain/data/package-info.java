/** Finds the problems of volumes, bind mounts, backups and pushed images. */
@NullMarked
package dev.mure.manager.planning.explain.data;

import org.jspecify.annotations.NullMarked;

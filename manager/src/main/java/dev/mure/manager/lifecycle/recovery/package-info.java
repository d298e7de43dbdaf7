/** Disaster recovery: recreates a cluster from a backup or from a single manager. */
@NullMarked
package dev.mure.manager.lifecycle.recovery;

import org.jspecify.annotations.NullMarked;

/** Moves, backups and restores of this node's volumes: executes the managers' orders with rsync and restic. */
@NullMarked
package dev.mure.agent.volumes;

import org.jspecify.annotations.NullMarked;

/**
 * A node is a data directory on a machine. This package is what a manager and an agent share because they may share that directory: the
 * node's id, files that survive a power loss, locks. All programs read with it what people typed or saved. It knows nobody.
 */
@NullMarked
package dev.mure.node;

import org.jspecify.annotations.NullMarked;

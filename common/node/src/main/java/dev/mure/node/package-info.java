/**
 * A node is a data directory on a host. This package holds the code that a manager and an agent share because they may
 * share that directory: the node id, durable files and locks. All executables also use it to read user-provided text.
 * It depends on no other Mure package.
 */
@NullMarked
package dev.mure.node;

import org.jspecify.annotations.NullMarked;

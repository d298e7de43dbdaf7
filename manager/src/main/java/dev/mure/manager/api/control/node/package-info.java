/** Nodes, and how managers among them leave. */
@NullMarked
package dev.mure.manager.api.control.node;

import org.jspecify.annotations.NullMarked;

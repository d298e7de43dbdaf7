/** {@code mure node …}: manages the nodes of the cluster. */
@NullMarked
package dev.mure.cli.command.node;

import org.jspecify.annotations.NullMarked;

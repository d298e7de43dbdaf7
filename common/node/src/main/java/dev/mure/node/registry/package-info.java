/** Finds the local user's image registry credentials, as stored by {@code docker login}. */
@NullMarked
package dev.mure.node.registry;

import org.jspecify.annotations.NullMarked;

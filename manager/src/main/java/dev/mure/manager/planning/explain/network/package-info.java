/** Finds the problems of networks, published ports and domains. */
@NullMarked
package dev.mure.manager.planning.explain.network;

import org.jspecify.annotations.NullMarked;

/** Prevents unused images from filling the container engine's disk. */
@NullMarked
package dev.mure.agent.images;

import org.jspecify.annotations.NullMarked;

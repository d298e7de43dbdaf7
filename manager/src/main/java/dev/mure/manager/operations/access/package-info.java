/** The allow-list for the changes that the holder of a deploy certificate may make. */
@NullMarked
package dev.mure.manager.operations.access;

import org.jspecify.annotations.NullMarked;

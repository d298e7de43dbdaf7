/** Calls between managers. */
@NullMarked
package dev.mure.manager.api.peer;

import org.jspecify.annotations.NullMarked;

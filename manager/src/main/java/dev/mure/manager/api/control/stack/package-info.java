/** The Control API's methods for stacks, and the views that they return. */
@NullMarked
package dev.mure.manager.api.control.stack;

import org.jspecify.annotations.NullMarked;

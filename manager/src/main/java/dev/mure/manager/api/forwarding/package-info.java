/** How a manager that does not lead gets an answer from the one that does. */
@NullMarked
package dev.mure.manager.api.forwarding;

import org.jspecify.annotations.NullMarked;

/** How a manager is told to start: its options and addresses, and what is remembered of them. */
@NullMarked
package dev.mure.manager.lifecycle.start;

import org.jspecify.annotations.NullMarked;

/** A manager's startup options and addresses, and the ones stored from its last start. */
@NullMarked
package dev.mure.manager.lifecycle.start;

import org.jspecify.annotations.NullMarked;

/** A cluster that is made anew out of a backup or one manager. */
@NullMarked
package dev.mure.manager.lifecycle.recovery;

import org.jspecify.annotations.NullMarked;

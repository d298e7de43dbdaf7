/** Unlocking of the data keys with which a manager decrypts its own data. */
@NullMarked
package dev.mure.manager.lifecycle.unlock;

import org.jspecify.annotations.NullMarked;

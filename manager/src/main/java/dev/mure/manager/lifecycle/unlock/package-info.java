/** The key with which a manager opens its own data. */
@NullMarked
package dev.mure.manager.lifecycle.unlock;

import org.jspecify.annotations.NullMarked;

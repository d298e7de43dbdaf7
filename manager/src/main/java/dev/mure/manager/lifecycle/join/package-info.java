/** How a manager gets into a cluster: what it asks the others, and how long it waits for that. */
@NullMarked
package dev.mure.manager.lifecycle.join;

import org.jspecify.annotations.NullMarked;

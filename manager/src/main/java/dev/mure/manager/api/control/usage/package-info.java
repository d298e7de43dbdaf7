/** The actual resource usage of tasks, queried from their nodes on demand and never stored. */
@NullMarked
package dev.mure.manager.api.control.usage;

import org.jspecify.annotations.NullMarked;

/** The resource usage of tasks and the requests to domains, queried from the nodes on demand and never stored. */
@NullMarked
package dev.mure.manager.api.control.usage;

import org.jspecify.annotations.NullMarked;

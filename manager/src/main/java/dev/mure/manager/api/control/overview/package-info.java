/** The cluster overview: summaries of services and nodes, computed once for all watchers and updated incrementally. */
@NullMarked
package dev.mure.manager.api.control.overview;

import org.jspecify.annotations.NullMarked;

/** The cluster at a glance: summaries of services and nodes, made once for all who watch and only where something changed. */
@NullMarked
package dev.mure.manager.api.control.overview;

import org.jspecify.annotations.NullMarked;

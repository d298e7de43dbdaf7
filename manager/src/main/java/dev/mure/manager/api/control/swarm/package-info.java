/** The Control API calls for the cluster as a whole. */
@NullMarked
package dev.mure.manager.api.control.swarm;

import org.jspecify.annotations.NullMarked;

/** What happened in the cluster, for whoever wants to know. */
@NullMarked
package dev.mure.manager.api.control.event;

import org.jspecify.annotations.NullMarked;

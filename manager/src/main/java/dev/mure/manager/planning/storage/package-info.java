/**
 * Tracks where the data of node-local volumes is, and the resulting restrictions on the tasks that use them. Pure.
 *
 * <p>Related packages: {@code scheduler} queries where a task may be placed, {@code orchestrator} and {@code rollout}
 * query how it can be replaced, and {@code control} shows and changes the records.
 */
@NullMarked
package dev.mure.manager.planning.storage;

import org.jspecify.annotations.NullMarked;

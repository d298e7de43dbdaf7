/**
 * Derives user-visible events from transactions, in the format of Docker's events. Pure: the leader derives the events
 * and writes them to the log.
 */
@NullMarked
package dev.mure.manager.state.events;

import org.jspecify.annotations.NullMarked;

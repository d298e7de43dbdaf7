/** Decides which notifications are due, from the findings of {@code explain} and from events. Pure. */
@NullMarked
package dev.mure.manager.planning.notifications;

import org.jspecify.annotations.NullMarked;

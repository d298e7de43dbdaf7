/** The leader tasks that queue notifications and send them. The rules are in {@code planning.notifications}. */
@NullMarked
package dev.mure.manager.notifications;

import org.jspecify.annotations.NullMarked;

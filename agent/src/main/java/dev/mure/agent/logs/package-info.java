/** Saves the logs of tasks that have ended, and searches logs. */
@NullMarked
package dev.mure.agent.logs;

import org.jspecify.annotations.NullMarked;

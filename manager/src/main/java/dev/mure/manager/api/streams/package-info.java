/** What people do with running tasks: from a client, through this manager, to the agent that has the task. */
@NullMarked
package dev.mure.manager.api.streams;

import org.jspecify.annotations.NullMarked;

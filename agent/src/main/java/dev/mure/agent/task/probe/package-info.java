/** Health probes: the HTTP and TCP checks that the agent performs itself, on any runtime. */
@NullMarked
package dev.mure.agent.task.probe;

import org.jspecify.annotations.NullMarked;

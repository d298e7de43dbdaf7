/**
 * What managers say about the ways to tasks, put together. Who passes something on by them ({@code traffic}, {@code network}, {@code names})
 * implements {@link dev.mure.agent.routes.RouteListener}.
 */
@NullMarked
package dev.mure.agent.routes;

import org.jspecify.annotations.NullMarked;

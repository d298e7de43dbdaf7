/**
 * Assembles the routes to tasks that the managers send. The components that use them ({@code traffic}, {@code network},
 * {@code dns}) receive them through {@link dev.mure.agent.routes.RouteListener}.
 */
@NullMarked
package dev.mure.agent.routes;

import org.jspecify.annotations.NullMarked;

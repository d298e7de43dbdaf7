/**
 * The agent's session with a manager: delivers assignments to {@link dev.mure.agent.task}, sends statuses, and fails
 * over to another manager when the session is lost. Cluster information is persisted in {@link dev.mure.agent.storage}.
 */
@NullMarked
package dev.mure.agent.session;

import org.jspecify.annotations.NullMarked;

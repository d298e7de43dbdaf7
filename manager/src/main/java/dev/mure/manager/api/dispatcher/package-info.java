/**
 * Agent sessions, on every manager, leader or not. An agent is served from this manager's own applied state; its
 * reports go to the leader in batches and are acknowledged after the commit.
 *
 * <p>Everything is level-triggered: a session is only woken, and then compares the latest state with the messages it
 * has sent and received, so no queue can grow without bound. {@link dev.mure.manager.api.dispatcher.Dispatcher#tick} is
 * the only place that handles the passage of time.
 *
 * <p>Related packages: {@code api.common} has the interfaces to the state, to leadership and for reports to the leader;
 * {@code agent.session} is the other end of the stream.
 */
@NullMarked
package dev.mure.manager.api.dispatcher;

import org.jspecify.annotations.NullMarked;

/** Forwards requests from a follower to the leader, and serves linearizable reads. */
@NullMarked
package dev.mure.manager.api.forwarding;

import org.jspecify.annotations.NullMarked;

/** The state that an agent persists in the node's data directory across restarts. Depends on no other agent package. */
@NullMarked
package dev.mure.agent.storage;

import org.jspecify.annotations.NullMarked;

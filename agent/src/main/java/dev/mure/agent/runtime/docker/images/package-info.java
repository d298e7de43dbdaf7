/** Image handling: deduplicated pulls, digest resolution and cleanup. */
@NullMarked
package dev.mure.agent.runtime.docker.images;

import org.jspecify.annotations.NullMarked;

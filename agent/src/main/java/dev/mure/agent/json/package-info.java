/** Reads the JSON of engines, registries and the host's tools. */
@NullMarked
package dev.mure.agent.json;

import org.jspecify.annotations.NullMarked;

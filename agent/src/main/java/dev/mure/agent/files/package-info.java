/**
 * Delivers secrets and configs from the managers to containers. Their content is held only in memory, never on disk.
 */
@NullMarked
package dev.mure.agent.files;

import org.jspecify.annotations.NullMarked;

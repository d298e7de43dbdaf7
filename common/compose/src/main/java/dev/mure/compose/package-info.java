/**
 * Compose file support. {@link dev.mure.compose.ComposeProject} reads compose files into a stack spec, and
 * {@link dev.mure.compose.ComposeWriter} writes a stack spec as a compose file.
 */
@NullMarked
package dev.mure.compose;

import org.jspecify.annotations.NullMarked;

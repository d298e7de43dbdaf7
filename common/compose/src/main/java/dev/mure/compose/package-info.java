/** Compose files: {@link dev.mure.compose.ComposeProject} reads them into the spec of a stack, {@link dev.mure.compose.ComposeWriter} writes one back. */
@NullMarked
package dev.mure.compose;

import org.jspecify.annotations.NullMarked;

/** YAML values that know their source location, and the errors and warnings that refer to it. */
@NullMarked
package dev.mure.compose.yaml;

import org.jspecify.annotations.NullMarked;

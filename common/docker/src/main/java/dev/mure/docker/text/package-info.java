/** Docker's text notations for single values, as flags and compose files use them. */
@NullMarked
package dev.mure.docker.text;

import org.jspecify.annotations.NullMarked;

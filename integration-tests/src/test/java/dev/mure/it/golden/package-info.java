/** Compares CLI output with golden files. */
@NullMarked
package dev.mure.it.golden;

import org.jspecify.annotations.NullMarked;

/** Checks of README and docs/. */
@NullMarked
package dev.mure.cli.docs;

import org.jspecify.annotations.NullMarked;

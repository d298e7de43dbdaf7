/** Follows a changed service until the change completes, and reports the outcome. */
@NullMarked
package dev.mure.cli.command.follow;

import org.jspecify.annotations.NullMarked;

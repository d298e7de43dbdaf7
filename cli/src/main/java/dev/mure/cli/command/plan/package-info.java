/** {@code --plan}: previews the effect of a service change. */
@NullMarked
package dev.mure.cli.command.plan;

import org.jspecify.annotations.NullMarked;

/** What a change of a service would do: {@code --plan}. */
@NullMarked
package dev.mure.cli.command.plan;

import org.jspecify.annotations.NullMarked;

/**
 * {@code mure top}. The screen is a pure function of the known data ({@code TopSnapshot}), the user's position
 * ({@code ViewState}) and the terminal size.
 */
@NullMarked
package dev.mure.cli.command.top;

import org.jspecify.annotations.NullMarked;

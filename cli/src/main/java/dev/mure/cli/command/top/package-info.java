/** {@code mure top}. What is on the screen is a pure function of what is known (Sight), where the user is (View), and the size. */
@NullMarked
package dev.mure.cli.command.top;

import org.jspecify.annotations.NullMarked;

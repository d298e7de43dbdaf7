/** {@code mure ui}: a server on the user's own machine that has the pages, and passes their calls on to the managers. */
@NullMarked
package dev.mure.cli.command.ui;

import org.jspecify.annotations.NullMarked;

/** {@code mure ui}: a server on the user's host that serves the web UI and proxies its calls to the managers. */
@NullMarked
package dev.mure.cli.command.ui;

import org.jspecify.annotations.NullMarked;

/** Tests of the web UI ({@code mure ui}) in a real browser. */
@NullMarked
package dev.mure.it.browser;

import org.jspecify.annotations.NullMarked;

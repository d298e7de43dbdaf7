/** A real cluster on this machine and the means to break it: under {@code mure lab}, {@code mure demo}, the testkit and our own tests. */
@NullMarked
package dev.mure.lab;

import org.jspecify.annotations.NullMarked;

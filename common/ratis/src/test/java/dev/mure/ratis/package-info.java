/** The program that applies Mure's edits to Ratis' sources, and its test. The manager's tests cover the edits. */
@NullMarked
package dev.mure.ratis;

import org.jspecify.annotations.NullMarked;

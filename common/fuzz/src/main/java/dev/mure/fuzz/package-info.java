/** Fuzzing support that feeds parsers malformed and malicious input. Used by the tests of all modules. */
@NullMarked
package dev.mure.fuzz;

import org.jspecify.annotations.NullMarked;

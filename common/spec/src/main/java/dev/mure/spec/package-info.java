/**
 * Validation, defaults and comparison of service specs: every rule that needs no cluster state. Pure, and shared by
 * managers and the CLI. Equivalent specs are equal once their defaults are applied.
 */
@NullMarked
package dev.mure.spec;

import org.jspecify.annotations.NullMarked;

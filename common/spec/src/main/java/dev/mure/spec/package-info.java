/**
 * Validation, defaults and comparison of service specs: every rule that needs no cluster state. Pure, and shared by managers and the command line.
 * Specs that mean the same are equal once their defaults are filled in.
 */
@NullMarked
package dev.mure.spec;

import org.jspecify.annotations.NullMarked;

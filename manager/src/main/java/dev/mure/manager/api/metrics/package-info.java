/**
 * What a manager measures, in the words of Prometheus. It asks the other packages when it is itself asked; only what happens between
 * two questions is counted as it happens. The only package that sees the Prometheus library.
 */
@NullMarked
package dev.mure.manager.api.metrics;

import org.jspecify.annotations.NullMarked;

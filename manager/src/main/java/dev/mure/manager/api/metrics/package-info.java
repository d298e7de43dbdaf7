/**
 * The Prometheus metrics of a manager. Values are read from the other packages at scrape time; only events between two
 * scrapes are counted as they happen. No other package uses the Prometheus library.
 */
@NullMarked
package dev.mure.manager.api.metrics;

import org.jspecify.annotations.NullMarked;

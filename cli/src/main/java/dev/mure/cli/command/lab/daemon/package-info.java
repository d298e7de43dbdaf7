/** The process that keeps a lab: it owns the cluster, does what commands order, and watches what comes of it. */
@NullMarked
package dev.mure.cli.command.lab.daemon;

import org.jspecify.annotations.NullMarked;

/** The lab daemon: owns the cluster, executes the requests of the lab commands, and observes their effects. */
@NullMarked
package dev.mure.cli.command.lab.daemon;

import org.jspecify.annotations.NullMarked;

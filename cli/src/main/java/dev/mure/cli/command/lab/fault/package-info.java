/** The faults that can be injected into a lab, and their expected outcomes. Pure. */
@NullMarked
package dev.mure.cli.command.lab.fault;

import org.jspecify.annotations.NullMarked;

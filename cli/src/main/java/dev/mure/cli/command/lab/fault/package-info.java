/** What can be done to a lab, and what people should see then. Pure. */
@NullMarked
package dev.mure.cli.command.lab.fault;

import org.jspecify.annotations.NullMarked;

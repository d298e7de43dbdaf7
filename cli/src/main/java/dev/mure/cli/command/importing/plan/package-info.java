/** What is to move between a Docker Swarm and Mure, in which steps, and what speaks against it. Pure: both sides come as values. */
@NullMarked
package dev.mure.cli.command.importing.plan;

import org.jspecify.annotations.NullMarked;

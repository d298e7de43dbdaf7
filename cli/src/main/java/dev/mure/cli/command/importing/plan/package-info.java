/**
 * Plans an import: the services to move between a Docker Swarm and Mure, the steps, and the problems that block them.
 * Pure: both clusters are passed in as values.
 */
@NullMarked
package dev.mure.cli.command.importing.plan;

import org.jspecify.annotations.NullMarked;

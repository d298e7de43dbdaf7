/**
 * Queries on stacks, which are groups of services deployed as a unit: the order of their services, the resources that
 * pass between them, and changes made by hand. Pure.
 */
@NullMarked
package dev.mure.manager.planning.stack;

import org.jspecify.annotations.NullMarked;

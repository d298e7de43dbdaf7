/**
 * The decisions that change services, networks, secrets, configs, volumes and stacks, as pure functions of the state.
 * Both the Control API and the stack controller use them. This package has the shared checks and lookups.
 */
@NullMarked
package dev.mure.manager.operations;

import org.jspecify.annotations.NullMarked;

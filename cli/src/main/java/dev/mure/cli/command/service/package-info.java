/** {@code mure service …}: creates, inspects, updates and removes services. */
@NullMarked
package dev.mure.cli.command.service;

import org.jspecify.annotations.NullMarked;

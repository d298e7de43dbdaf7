/** Creates, updates, rolls back and removes services. */
@NullMarked
package dev.mure.manager.operations.service;

import org.jspecify.annotations.NullMarked;

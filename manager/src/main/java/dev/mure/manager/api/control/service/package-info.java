/** The Control API calls for services and their revisions, rollouts and tasks. */
@NullMarked
package dev.mure.manager.api.control.service;

import org.jspecify.annotations.NullMarked;

/** Creates, updates and removes networks, secrets, configs and volumes. */
@NullMarked
package dev.mure.manager.operations.object;

import org.jspecify.annotations.NullMarked;

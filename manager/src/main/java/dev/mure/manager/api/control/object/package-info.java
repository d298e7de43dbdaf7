/** The Control API calls for objects that services refer to: secrets, configs, networks and volumes. */
@NullMarked
package dev.mure.manager.api.control.object;

import org.jspecify.annotations.NullMarked;

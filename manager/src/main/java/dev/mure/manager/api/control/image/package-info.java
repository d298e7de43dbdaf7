/** Reads the platforms and volumes that images declare, and checks specs against them. */
@NullMarked
package dev.mure.manager.api.control.image;

import org.jspecify.annotations.NullMarked;

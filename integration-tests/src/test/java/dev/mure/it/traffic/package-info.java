/** Tests that send requests to published ports from a separate host while the cluster changes. */
@NullMarked
package dev.mure.it.traffic;

import org.jspecify.annotations.NullMarked;

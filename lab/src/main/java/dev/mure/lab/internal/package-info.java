/** Helpers of the lab that do not depend on a cluster. Not part of the testkit's API. */
@Internal
@NullMarked
package dev.mure.lab.internal;

import org.jspecify.annotations.NullMarked;

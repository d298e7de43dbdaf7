/** Tests of the shared API code, and fakes of the state and the leader for other tests. */
@NullMarked
package dev.mure.manager.api.common;

import org.jspecify.annotations.NullMarked;

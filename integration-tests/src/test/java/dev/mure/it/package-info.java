/** Integration tests of whole clusters, in which real processes of the distribution are killed and partitioned. */
@NullMarked
package dev.mure.it;

import org.jspecify.annotations.NullMarked;

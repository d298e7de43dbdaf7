/** What only our own tests add to a cluster of the lab: hosts with a kernel network of their own, more images, an older build. */
@NullMarked
package dev.mure.it.cluster;

import org.jspecify.annotations.NullMarked;

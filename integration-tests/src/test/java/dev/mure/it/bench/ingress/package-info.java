/** The peer and the load generator of the benchmark of published ports. */
@NullMarked
package dev.mure.it.bench.ingress;

import org.jspecify.annotations.NullMarked;

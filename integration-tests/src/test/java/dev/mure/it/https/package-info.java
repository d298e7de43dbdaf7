/** Tests of HTTPS by domain, and the real clients and proxies that they and the benchmarks run. */
@NullMarked
package dev.mure.it.https;

import org.jspecify.annotations.NullMarked;

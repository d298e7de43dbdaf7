/** Real clusters in JUnit tests: see {@link dev.mure.testkit.MureCluster}. Without JUnit: {@link dev.mure.lab.Lab}. */
@NullMarked
package dev.mure.testkit;

import org.jspecify.annotations.NullMarked;

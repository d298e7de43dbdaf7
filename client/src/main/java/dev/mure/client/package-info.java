/** The Control API for programs, with Java 17 or later. Begin with {@link dev.mure.client.MureClient}. */
@NullMarked
package dev.mure.client;

import org.jspecify.annotations.NullMarked;

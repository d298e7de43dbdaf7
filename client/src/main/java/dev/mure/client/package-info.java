/** The Control API for programs in Java 17 or later. Start with {@link dev.mure.client.MureClient}. */
@NullMarked
package dev.mure.client;

import org.jspecify.annotations.NullMarked;

/** Deprecated facades over {@link dev.mure.client.transport.HttpConnection}. */
@NullMarked
package dev.mure.lab.http;

import org.jspecify.annotations.NullMarked;

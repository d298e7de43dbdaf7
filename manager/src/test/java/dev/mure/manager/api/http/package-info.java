/** Tests of the HTTP server with real sockets. */
@NullMarked
package dev.mure.manager.api.http;

import org.jspecify.annotations.NullMarked;

/**
 * The CLI's side of the Control API: it selects the managers, sets up TLS, and turns failures into messages and exit
 * codes. The codec and the retry policy are in {@link dev.mure.client.transport}.
 */
@NullMarked
package dev.mure.cli.connect;

import org.jspecify.annotations.NullMarked;

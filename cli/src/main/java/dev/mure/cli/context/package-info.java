/** Named ways to clusters, in the user's configuration directory: addresses, and the certificate that is shown there. */
@NullMarked
package dev.mure.cli.context;

import org.jspecify.annotations.NullMarked;

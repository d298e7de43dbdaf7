/** {@code mure explain}: prints the managers' explanations of why the actual state differs from the desired state. */
@NullMarked
package dev.mure.cli.command.explain;

import org.jspecify.annotations.NullMarked;

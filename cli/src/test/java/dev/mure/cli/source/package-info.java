/** Tests of the rules that apply to the source code of all modules. */
@NullMarked
package dev.mure.cli.source;

import org.jspecify.annotations.NullMarked;

/**
 * Go templates and the value trees that they are rendered with. Used for the `--format` flag of commands and for the
 * secrets and configs of tasks. Pure.
 */
@NullMarked
package dev.mure.node.template;

import org.jspecify.annotations.NullMarked;

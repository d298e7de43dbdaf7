/** Resolves the references and templates of a spec against the cluster state. Pure. */
@NullMarked
package dev.mure.manager.state.spec;

import org.jspecify.annotations.NullMarked;

/** Certificates, encryption and secrets on real clusters. */
@NullMarked
package dev.mure.it.security;

import org.jspecify.annotations.NullMarked;

/**
 * Authentication within a cluster. The cluster has its own certificate authority. A node is admitted with a join token,
 * receives a certificate that states its identity and role, and renews the certificate before it expires. Certificates,
 * tokens and renewal times are pure values; {@link dev.mure.trust.CredentialFile} stores a node's credentials on disk,
 * and {@link dev.mure.trust.NodeTls} supplies them to TLS.
 */
@NullMarked
package dev.mure.trust;

import org.jspecify.annotations.NullMarked;

/** The HTTP proxy for domains. Loaded only once the cluster has one. */
@NullMarked
package dev.mure.agent.traffic.http;

import org.jspecify.annotations.NullMarked;

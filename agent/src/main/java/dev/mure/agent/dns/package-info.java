/**
 * The name server of the tasks on this node: services, their tasks and aliases, each as far as the asker's networks go. All other names are asked
 * of the machine's own name servers.
 *
 * <p>{@link dev.mure.agent.dns.DnsTable} knows what a name leads to, {@link dev.mure.agent.dns.DnsServer} listens,
 * {@link dev.mure.agent.dns.DnsForwarder} asks others.
 */
@NullMarked
package dev.mure.agent.dns;

import org.jspecify.annotations.NullMarked;

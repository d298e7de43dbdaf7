package dev.mure.agent.dns;

import java.util.List;
import java.util.Optional;

/** The result of looking up a name, independent of the queried record type. */
sealed interface DnsResult {

    /** The addresses of the name; empty for a service that has neither a virtual IP nor tasks. */
    record Addresses(List<String> addresses) implements DnsResult {}

    /** The host name of an address, for a reverse lookup. */
    record Host(String name) implements DnsResult {}

    /** The name does not exist (NXDOMAIN). */
    record NotFound() implements DnsResult {}

    /**
     * The query is to be forwarded upstream.
     *
     * @param client the name of the client's service, or else its address
     * @param servers IP addresses of the name servers configured for the client's service; empty for the host's own
     * @param fallback the result if the name does not exist there
     */
    record Forward(String client, List<String> servers, Optional<Addresses> fallback) implements DnsResult {}

    /** The query is to be dropped, because the client is in none of the cluster's networks. */
    record Drop() implements DnsResult {}
}

package dev.mure.agent.dns;

import java.util.List;

/** What becomes of a question, whichever kind of record it asks for. */
sealed interface DnsResult {

    /** The name leads there; to nothing while a service without virtual IP has no tasks. */
    record Addresses(List<String> addresses) implements DnsResult {}

    /** Whose address it is. */
    record Host(String name) implements DnsResult {}

    /** There is no such name. */
    record Unknown() implements DnsResult {}

    /**
     * Name servers may know it.
     *
     * @param servers
     *            IP addresses of those that the asker's service wants to be asked; empty: the machine's own
     */
    record Elsewhere(List<String> servers) implements DnsResult {}

    /** The asker is in no network of ours. */
    record Silence() implements DnsResult {}
}

package dev.mure.features;

import java.util.List;

/** Classifies normalized domain names. */
public final class DomainNames {

    /** Omits {@code .test} and {@code .example}, which the ACME authorities of test setups accept. */
    private static final List<String> PRIVATE_SUFFIXES =
            List.of(".localhost", ".local", ".internal", ".lan", ".home.arpa");

    private DomainNames() {}

    /** True if no public authority issues certificates for the name. */
    public static boolean isPrivate(String name) {
        return !name.isEmpty() && (!name.contains(".") || PRIVATE_SUFFIXES.stream().anyMatch(('.' + name)::endsWith));
    }
}

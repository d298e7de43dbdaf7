package dev.mure.trust;

import java.util.regex.Pattern;

/**
 * The identity in the certificate of a person or program that operates the cluster: the subject CN=name, OU=role,
 * O=cluster id, as set by the CA.
 *
 * @param name the name chosen when the certificate was issued; not necessarily unique
 * @param clusterId 25 characters, base 36
 */
public record OperatorIdentity(String name, OperatorRole role, String clusterId) implements PeerIdentity {

    /** Describes valid names, for error messages. */
    public static final String NAME_RULE = "1 to 64 of the characters a-z, A-Z, 0-9, '.', '_', '@' and '-'";

    private static final Pattern NAME_PATTERN = Pattern.compile("[a-zA-Z0-9._@-]{1,64}");

    /** True if a certificate can be issued for this name. */
    public static boolean isValidName(String name) {
        return NAME_PATTERN.matcher(name).matches();
    }
}

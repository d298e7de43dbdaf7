package dev.mure.agent.runtime;

import dev.mure.node.registry.StoredLogin;
import dev.mure.v1.RegistryLogin;

/** Converts the registry credentials that managers send into a type that is safe to log. */
public final class RegistryLogins {

    private RegistryLogins() {}

    public static StoredLogin of(RegistryLogin login) {
        return new StoredLogin(login.getUsername(), login.getPassword(), login.getIdentityToken());
    }
}

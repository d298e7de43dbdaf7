package dev.mure.manager.certificates.acme;

import dev.mure.v1.AcmeAccount;
import java.net.URI;
import java.util.List;
import org.shredzone.acme4j.Account;
import org.shredzone.acme4j.Session;

/** Reads and deactivates an account at its authority, behind the cluster's back. */
public record RemoteAccount(AcmeEndpoint endpoint, AcmeAccount account) {

    public List<String> contacts() throws Exception {
        try (AcmeTransport transport = new AcmeTransport(endpoint)) {
            return bind(transport).getContacts().stream().map(URI::toString).toList();
        }
    }

    public void deactivate() throws Exception {
        try (AcmeTransport transport = new AcmeTransport(endpoint)) {
            bind(transport).deactivate();
        }
    }

    private Account bind(AcmeTransport transport) throws Exception {
        return new Session(URI.create(endpoint.directory()), transport)
                .login(URI.create(account.getUrl()).toURL(), AcmeKeys.decode(account.getKey())).getAccount();
    }
}

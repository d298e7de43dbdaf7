package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.EndpointSpec;
import dev.mure.v1.ServiceSpec;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Applies flag changes to domains. An added domain replaces the one with the same name and path. */
final class DomainEdits implements ListFlags.Rule<Domain> {

    @Override
    public List<Domain> change(List<Domain> domains, List<String> removed, List<String> added, String removeFlag,
            String addFlag, CliEnvironment environment) {
        Map<String, Domain> byAddress = byAddress(domains);
        removed.forEach(text -> byAddress.remove(removedAddress(removeFlag, text)));
        Set<String> addedAddresses = new HashSet<>();
        for (String text : added) {
            Domain domain = parse(addFlag, text);
            String address = DomainText.address(domain);
            if (!addedAddresses.add(address)) {
                throw Flags.invalid(addFlag, text, "another name or path: " + address + " is given twice");
            }
            byAddress.put(address, domain);
        }
        return DomainDefaults.complete(List.copyOf(byAddress.values()));
    }

    /**
     * Gives each added domain the allow list and the password of the one that it replaces, unless it names them. The
     * replaced one may have come from a label, or be removed by the same command.
     */
    static void keepProtections(Flags flags, ServiceSpec current, ServiceSpec.Builder edited) {
        Map<String, Domain> replaced = byAddress(current.getEndpoint().getDomainsList());
        for (String text : flags.values("--domain-add")) {
            Domain added = parse("--domain-add", text);
            Domain old = replaced.getOrDefault(DomainText.address(added), Domain.getDefaultInstance());
            EndpointSpec.Builder endpoint = edited.getEndpointBuilder();
            endpoint.setDomains(endpoint.getDomainsList().indexOf(added), withProtections(added, old));
        }
    }

    private static Map<String, Domain> byAddress(List<Domain> domains) {
        Map<String, Domain> byAddress = new HashMap<>();
        domains.forEach(domain -> byAddress.put(DomainText.address(domain), domain));
        return byAddress;
    }

    private static Domain withProtections(Domain added, Domain replaced) {
        Domain.Builder domain = added.toBuilder();
        if (added.getAllowCount() == 0) {
            domain.addAllAllow(replaced.getAllowList());
        } else if (added.getAllowList().equals(List.of(DomainText.NONE))) {
            domain.clearAllow();
        }
        if (added.getBasicAuth().isEmpty()) {
            domain.setBasicAuth(replaced.getBasicAuth());
        } else if (added.getBasicAuth().equals(DomainText.NONE)) {
            domain.clearBasicAuth();
        }
        return domain.build();
    }

    @Override
    public boolean matchesAny(List<Domain> domains, String removed, String removeFlag) {
        return names(domains).contains(removedAddress(removeFlag, removed));
    }

    @Override
    public List<String> names(List<Domain> domains) {
        return domains.stream().map(DomainText::address).toList();
    }

    /** Returns the name and path of a domain to remove, which may also be written in full, as it was added. */
    static String removedAddress(String flag, String text) {
        boolean full = text.contains(":") || text.contains("=");
        return DomainText.address(full ? parse(flag, text) : DomainDefaults.complete(DomainText.parseAddress(text)));
    }

    static Domain parse(String flag, String text) {
        try {
            return DomainDefaults.complete(DomainText.parse(text));
        } catch (IllegalArgumentException e) {
            throw Flags.invalid(flag, text, String.valueOf(e.getMessage()));
        }
    }
}

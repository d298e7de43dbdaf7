package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.Flags;
import dev.mure.cli.process.CliUsageException;
import dev.mure.node.ShellQuoting;
import dev.mure.spec.VolumeElsewhereLabel;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.ServiceSpec;
import java.util.List;

/** Reconciles the flags of an update with the settings that come from labels. */
final class LabelledSettings {

    private LabelledSettings() {}

    /**
     * Returns an edited spec with the settings of its labels in their stored form, so that an update that changes
     * nothing yields an equal spec. Rejects the flags that a remaining label would override.
     */
    static ServiceSpec.Builder reapply(Flags flags, ServiceSpec edited) {
        DomainLabels.domains(edited).forEach((key, domain) -> checkDomain(flags, key, DomainText.address(domain)));
        if (flags.has("--update-shares") && DomainLabels.shares(edited).isPresent()) {
            throw setByLabel("--update-shares: the value", DomainLabels.SHARES);
        }
        if (flags.has("--update-canary-wait") && DomainLabels.canaryWait(edited).isPresent()) {
            throw setByLabel("--update-canary-wait: the value", DomainLabels.CANARY_WAIT);
        }
        if (flags.has("--volume-elsewhere") && VolumeElsewhereLabel.isSet(edited)) {
            throw setByLabel("--volume-elsewhere: the value", VolumeElsewhereLabel.KEY);
        }
        ServiceSpec.Builder spec = VolumeElsewhereLabel.apply(DomainLabels.apply(edited)).toBuilder();
        List<Domain> domains = DomainDefaults.complete(spec.getEndpoint().getDomainsList());
        spec.getEndpointBuilder().clearDomains().addAllDomains(domains);
        return spec;
    }

    private static void checkDomain(Flags flags, String key, String address) {
        if (flags.values("--domain-rm").stream()
                .anyMatch(text -> DomainEdits.removedAddress("--domain-rm", text).equals(address))) {
            throw setByLabel("--domain-rm: " + address, key);
        }
        if (flags.values("--domain-add").stream()
                .anyMatch(text -> DomainText.address(DomainEdits.parse("--domain-add", text)).equals(address))) {
            throw setByLabel("--domain-add: " + address, key);
        }
    }

    private static CliUsageException setByLabel(String subject, String key) {
        return new CliUsageException(subject + " comes from a label: add --label-rm " + ShellQuoting.quote(key));
    }
}

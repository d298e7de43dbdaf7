package dev.mure.spec.domain;

import dev.mure.v1.Domain;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Compares the protection of an address, its {@code allow} and {@code basic-auth}, before and after a change.
 *
 * @param before the domain that got the address's requests, which may have a shorter path or be a wildcard
 * @param after the domain that gets them after the change
 */
public record ProtectionChange(String name, String path, Domain before, Domain after) {
    /** Returns the addresses that are served before and after a change, each before those with longer paths. */
    public static List<ProtectionChange> between(List<Domain> before, List<Domain> after) {
        DomainRouting old = new DomainRouting(before);
        DomainRouting next = new DomainRouting(after);
        List<ProtectionChange> changes = new ArrayList<>();
        for (String name : distinct(before, after, Domain::getName)) {
            for (String path : distinct(old.candidates(name), next.candidates(name), Domain::getPath)) {
                Optional<Domain> from = old.route(name, path);
                Optional<Domain> to = next.route(name, path);
                if (from.isPresent() && to.isPresent()) {
                    changes.add(new ProtectionChange(name, path, from.get(), to.get()));
                }
            }
        }
        return changes;
    }

    /** Returns the addresses that are still served after a change, but have lost a protection. */
    public static List<ProtectionChange> losses(List<Domain> before, List<Domain> after) {
        return between(before, after).stream().filter(ProtectionChange::isLoss).toList();
    }

    private static List<String> distinct(List<Domain> first, List<Domain> second, Function<Domain, String> key) {
        return Stream.concat(first.stream(), second.stream()).map(key).distinct().sorted().toList();
    }

    public String address() {
        return name + path;
    }

    public boolean isLoss() {
        return losesAllow() || losesPassword();
    }

    private boolean losesAllow() {
        return before.getAllowCount() > 0 && (after.getAllowCount() == 0
                || (losesOwnDomain() && !before.getAllowList().containsAll(after.getAllowList())));
    }

    public boolean losesPassword() {
        return !before.getBasicAuth().isEmpty() && (after.getBasicAuth().isEmpty()
                || (losesOwnDomain() && !before.getBasicAuth().equalsIgnoreCase(after.getBasicAuth())));
    }

    /** The password of a whole site does not replace that of its {@code /admin}. */
    private boolean losesOwnDomain() {
        return DomainText.address(before).equals(address()) && !DomainText.address(after).equals(address());
    }

    /** Returns the options that are lost, as they are written in a domain. */
    public String lostOptions() {
        List<String> options = new ArrayList<>();
        if (losesPassword()) {
            options.add("basic-auth=" + before.getBasicAuth());
        }
        if (losesAllow()) {
            before.getAllowList().forEach(range -> options.add("allow=" + range));
        }
        return String.join(",", options);
    }

    /** Returns the options with which {@code --domain-add} gives up what is lost, each after a comma. */
    public String removalOptions() {
        return (losesPassword() ? ",basic-auth=" + DomainText.NONE : "")
                + (losesAllow() ? ",allow=" + DomainText.NONE : "");
    }

    public String warning() {
        return "domain " + address() + " loses its protection and is still served: unless that is intended, give it "
                + lostOptions() + " again";
    }

    /** Returns a domain for this very address that serves it as after the change, but has lost no protection. */
    public Domain withoutLoss() {
        Domain.Builder kept = after.toBuilder().setName(name).setPath(path);
        if (losesAllow()) {
            kept.clearAllow().addAllAllow(before.getAllowList());
        }
        if (losesPassword()) {
            kept.setBasicAuth(before.getBasicAuth()).setAllowPreflight(before.getAllowPreflight());
        }
        if (!after.getPath().equals(path)) {
            // A domain can strip only its whole path.
            kept.setStripPath(after.getStripPath() && before.getStripPath());
        }
        return kept.build();
    }
}

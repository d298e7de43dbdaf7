package dev.mure.spec;

import static dev.mure.spec.PortValidation.MAX_PORT;
import static dev.mure.spec.SpecValidation.quote;

import com.google.protobuf.util.Durations;
import dev.mure.spec.domain.DomainClaims;
import dev.mure.spec.domain.DomainDefaults;
import dev.mure.spec.domain.DomainLabels;
import dev.mure.spec.domain.DomainSyntax;
import dev.mure.spec.domain.DomainText;
import dev.mure.v1.Domain;
import dev.mure.v1.Label;
import dev.mure.v1.Mount;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.UpdateConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Validates the domains of a service, its own and those of its labels, and what share stages require of it. */
final class DomainValidation {

    /**
     * A normalized domain with the place where the user wrote it.
     *
     * @param label the key of the label that sets the domain; empty if the endpoint lists it
     */
    record LocatedDomain(Domain domain, String label, ProblemCollector problems) {}

    private DomainValidation() {}

    static void check(ServiceSpec spec, ProblemCollector problems) {
        checkLabels(spec, problems);
        List<LocatedDomain> domains = locate(spec, problems);
        if (!domains.isEmpty() && checkService(spec, domains, problems)) {
            List<LocatedDomain> valid = new ArrayList<>();
            for (LocatedDomain domain : domains) {
                if (check(domain.domain(), domain.problems())) {
                    valid.add(domain);
                }
            }
            checkConsistency(valid);
        }
        if (DomainLabels.apply(spec).getUpdate().getSharesCount() > 0) {
            checkShareRequirements(spec, domains, problems.field("update.shares", "update-shares"));
        }
    }

    /** Returns the domains of the labels, then the others. A stored spec repeats the former in its endpoint. */
    static List<LocatedDomain> locate(ServiceSpec spec, ProblemCollector problems) {
        Map<String, Domain> labelled = DomainLabels.domains(spec);
        List<LocatedDomain> domains = new ArrayList<>();
        labelled.forEach((key, domain) -> domains.add(new LocatedDomain(domain, key, atLabel(key, problems))));
        for (Domain sent : spec.getEndpoint().getDomainsList()) {
            Domain domain = DomainDefaults.complete(sent);
            if (!labelled.containsValue(domain)) {
                String address = DomainText.address(sent);
                domains.add(new LocatedDomain(domain, "",
                        problems.field("endpoint.domains", "domain " + quote(address)).entry(address)));
            }
        }
        return domains;
    }

    private static ProblemCollector atLabel(String key, ProblemCollector problems) {
        return problems.field("labels", "label " + quote(key)).entry(key);
    }

    private static void checkLabels(ServiceSpec spec, ProblemCollector problems) {
        for (Label label : spec.getLabelsList()) {
            DomainLabels.findSyntaxError(label).ifPresent(expected -> atLabel(label.getKey(), problems)
                    .fail("invalid value " + quote(label.getValue()) + ": expected " + expected));
        }
        UpdateConfig update = DomainLabels.apply(spec).getUpdate();
        String conflict = "the update config has another value: keep one of the two";
        DomainLabels.shares(spec).ifPresent(shares -> atLabel(DomainLabels.SHARES, problems)
                .require(shares.equals(update.getSharesList()), conflict));
        DomainLabels.canaryWait(spec).ifPresent(wait -> atLabel(DomainLabels.CANARY_WAIT, problems)
                .require(wait.equals(update.getCanaryWait()), conflict));
    }

    private static boolean checkService(ServiceSpec spec, List<LocatedDomain> domains, ProblemCollector problems) {
        ProblemCollector first = domains.getFirst().problems();
        return problems.field("endpoint.domains", "domains").requireAtMost(domains.size(), SpecLimits.DOMAINS)
                && first.require(!spec.hasReplicatedJob() && !spec.hasGlobalJob(),
                        "a job serves no requests: leave out the domain")
                && first.require(!NetworkValidation.hasNoNetwork(spec),
                        "tasks without a network cannot be reached: leave out the domain");
    }

    private static boolean check(Domain domain, ProblemCollector problems) {
        return requireNone("the name ", DomainSyntax.findNameError(domain.getName()), problems)
                && requireNone("the path ", DomainSyntax.findPathError(domain.getPath()), problems)
                && checkDestination(domain, problems)
                && checkSecret(domain.getCertificate(), problems)
                && checkSecret(domain.getBasicAuth(), problems)
                && problems.require(!domain.getAllowPreflight() || !domain.getBasicAuth().isEmpty(),
                        "without a password, preflight requests pass anyway: leave out allow-preflight")
                && checkTls(domain, problems)
                && checkProxyOptions(domain, problems)
                && problems.require(domain.getProtocol() != Domain.Protocol.UNRECOGNIZED,
                        "the protocol is not known to this manager: use HTTP or H2C")
                && problems.checkDuration(domain.getTimeout())
                && problems.require(!domain.hasTimeout() || Durations.toMillis(domain.getTimeout()) > 0,
                        "the timeout is too short: use at least 1ms, or leave it out for 60s");
    }

    private static boolean requireNone(String subject, Optional<String> error, ProblemCollector problems) {
        error.ifPresent(text -> problems.fail(subject + text));
        return error.isEmpty();
    }

    private static boolean checkDestination(Domain domain, ProblemCollector problems) {
        int target = domain.getTarget();
        String redirect = domain.getRedirect();
        if (redirect.isEmpty()) {
            return problems.require(target != 0, "give target, the port on which the tasks listen, or redirect")
                    && problems.require(target > 0 && target <= MAX_PORT, "the target port "
                            + Integer.toUnsignedString(target) + " is out of range: use 1 to " + MAX_PORT);
        }
        return problems.require(target == 0, "a redirect reaches no task: leave out the target port")
                && requireNone("the redirect ", DomainSyntax.findNameError(redirect), problems)
                && problems.require(!DomainSyntax.isWildcard(redirect), "the redirect is a wildcard: give one name")
                && problems.require(!redirect.equals(domain.getName()), "redirects to itself: give another name");
    }

    private static boolean checkProxyOptions(Domain domain, ProblemCollector problems) {
        if (!problems.require(domain.getAllowCount() <= SpecLimits.DOMAIN_RANGES,
                "at most " + SpecLimits.DOMAIN_RANGES + " values of allow are possible: combine addresses into ranges")
                || !problems.require(domain.getHeaderCount() <= SpecLimits.DOMAIN_HEADERS,
                        "at most " + SpecLimits.DOMAIN_HEADERS + " headers are possible: set the others in the task")) {
            return false;
        }
        for (String range : domain.getAllowList()) {
            if (!requireNone("allow " + quote(range) + " ", DomainSyntax.findRangeError(range), problems)) {
                return false;
            }
        }
        for (String header : domain.getHeaderList()) {
            if (!requireNone("the header " + quote(header) + " ", DomainSyntax.findHeaderError(header), problems)) {
                return false;
            }
        }
        return problems.require(
                !domain.getStripPath() || (!domain.getPath().isEmpty() && domain.getRedirect().isEmpty()),
                "strip-path needs a path and a target port: add them, or leave it out");
    }

    private static boolean checkSecret(String name, ProblemCollector problems) {
        return problems.require(name.isEmpty() || ObjectValidation.isValidFileName(name),
                quote(name) + " is not the name of a secret: create one with 'mure secret create'");
    }

    private static boolean checkTls(Domain domain, ProblemCollector problems) {
        if (domain.getTls() != Domain.Tls.AUTO) {
            return problems.require(domain.getTls() != Domain.Tls.UNRECOGNIZED,
                    "the TLS mode is not known to this manager: use AUTO, INTERNAL or OFF")
                    && problems.require(domain.getCertificate().isEmpty(),
                            "an own certificate is served only in the default TLS mode: leave out tls or certificate");
        }
        if (!domain.getCertificate().isEmpty()) {
            return true;
        }
        return problems.require(!DomainSyntax.isWildcard(domain.getName()),
                "a wildcard certificate cannot be ordered automatically: add tls=internal or certificate=SECRET");
    }

    private static void checkConsistency(List<LocatedDomain> domains) {
        Map<String, LocatedDomain> byAddress = new HashMap<>();
        Map<String, String> tlsByName = new HashMap<>();
        for (LocatedDomain located : domains) {
            Domain domain = located.domain();
            LocatedDomain earlier = byAddress.putIfAbsent(DomainText.address(domain), located);
            String tls = tlsByName.computeIfAbsent(domain.getName(), _ -> DomainClaims.tlsSetting(domain));
            if (earlier != null) {
                located.problems().fail(earlier.label().isEmpty()
                        ? "is given twice: keep one of the two"
                        : "the label " + quote(earlier.label()) + " has the same name and path: keep one of the two");
            } else {
                located.problems().require(tls.equals(DomainClaims.tlsSetting(domain)),
                        "another path has " + tls + ": use the same for all paths of a name");
            }
        }
    }

    private static void checkShareRequirements(ServiceSpec spec, List<LocatedDomain> domains,
            ProblemCollector problems) {
        problems.require(domains.stream().anyMatch(located -> located.domain().getRedirect().isEmpty()),
                "only the requests to a domain can be divided: give the service a domain with a target port, or"
                        + " remove the shares");
        for (Mount mount : spec.getTask().getContainer().getMountsList()) {
            problems.require(mount.getReadOnly() || mount.getSource().isEmpty(), "an old and a new task would both"
                    + " write to " + quote(mount.getSource()) + ": mount it read-only, or replace the shares with "
                    + problems.spelling("--update-canary 1", "'update-canary: 1'"));
        }
    }
}

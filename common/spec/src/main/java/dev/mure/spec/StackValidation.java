package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;
import static dev.mure.spec.SpecValidation.quoteIfNeeded;

import dev.mure.node.AddressRange;
import dev.mure.spec.DomainValidation.LocatedDomain;
import dev.mure.spec.SpecProblem.Kind;
import dev.mure.spec.SpecProblem.Syntax;
import dev.mure.spec.domain.DomainClaims;
import dev.mure.v1.IngressPort;
import dev.mure.v1.NetworkAttachment;
import dev.mure.v1.PortConfig;
import dev.mure.v1.ServiceSpec;
import dev.mure.v1.StackFile;
import dev.mure.v1.StackNetwork;
import dev.mure.v1.StackService;
import dev.mure.v1.StackSpec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Validates a stack, as far as that is possible without a cluster. */
public final class StackValidation {

    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_-]{0,61}[a-zA-Z0-9])?");
    /** A longer dependency cycle is truncated in the error message. */
    private static final int MAX_SHOWN_CYCLE_LENGTH = 10;

    private StackValidation() {}

    /**
     * Validates names, dependencies and size. Managers validate the services and other objects when they create them.
     *
     * @throws InvalidSpecException for the first error found
     */
    public static void checkStructure(StackSpec stack) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkStructure(stack, problems));
    }

    /** Validates the total size of a stack's service specs. */
    public static void checkSize(String stack, long bytes) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkSize(stack, bytes, problems));
    }

    public static boolean isValidName(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns all errors and warnings about the stack and everything in it. */
    public static List<SpecProblem> problems(StackSpec stack, Syntax syntax) {
        return ProblemCollector.collect(syntax, problems -> {
            checkStructure(stack, problems);
            // An invalid stack name would be reported again for each of the stack's objects.
            if (isValidName(stack.getName())) {
                checkServices(stack, problems);
                checkAliases(stack, problems);
                checkNetworks(stack.getNetworksList(), problems);
                checkFiles(Kind.SECRET, stack.getSecretsList(), problems);
                checkFiles(Kind.CONFIG, stack.getConfigsList(), problems);
                RequestSizes.checkTotal(stack, problems);
            }
        });
    }

    private static void checkStructure(StackSpec stack, ProblemCollector problems) {
        problems.field("name").require(isValidName(stack.getName()), "stack: " + quote(stack.getName())
                + " is not a valid name: use 1 to 63 letters, digits and -_, first and last a letter or digit");
        problems.require(stack.getServicesCount() > 0, "stack " + stack.getName() + " has no services");
        List<String> services = stack.getServicesList().stream().map(service -> service.getSpec().getName()).toList();
        checkUnique(Kind.SERVICE, services, problems);
        checkUnique(Kind.SECRET, stack.getSecretsList().stream().distinct().map(StackFile::getName).toList(), problems);
        checkUnique(Kind.CONFIG, stack.getConfigsList().stream().distinct().map(StackFile::getName).toList(), problems);
        checkDependencies(stack, problems);
        checkSize(stack.getName(), stack.getServicesList().stream().mapToLong(StackService::getSerializedSize).sum(),
                problems);
    }

    private static void checkSize(String stack, long bytes, ProblemCollector problems) {
        problems.field("services").require(bytes <= SpecLimits.STACK_BYTES, "stack " + stack
                + ": its services have more than " + SpecLimits.STACK_BYTES
                + " bytes of settings: split it into several stacks, or move long values into configs");
    }

    private static void checkUnique(Kind kind, List<String> names, ProblemCollector problems) {
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        for (String name : names) {
            problems.object(kind, name).withSubject(ObjectValidation.kindName(kind) + " " + quoteIfNeeded(name))
                    .require(seen.add(name),
                            "is defined twice: rename one of them");
        }
    }

    private static void checkDependencies(StackSpec stack, ProblemCollector problems) {
        Map<String, List<String>> dependencies = new LinkedHashMap<>();
        stack.getServicesList()
                .forEach(service -> dependencies.put(service.getSpec().getName(), service.getDependsOnList()));
        dependencies.forEach((service, names) -> names.stream().filter(name -> !dependencies.containsKey(name))
                .forEach(name -> problems.object(Kind.SERVICE, service)
                        .field("depends_on", "service " + quoteIfNeeded(service))
                        .fail("depends on " + quoteIfNeeded(name) + ", which is not a service of the stack")));
        Set<String> visited = new HashSet<>();
        for (String service : dependencies.keySet()) {
            checkCycles(service, dependencies, visited, problems);
        }
    }

    /**
     * Runs an iterative depth-first search, because a dependency chain may span the whole stack. Reports at most one
     * cycle.
     */
    private static void checkCycles(String start, Map<String, List<String>> dependencies, Set<String> visited,
            ProblemCollector problems) {
        SequencedMap<String, Iterator<String>> path = new LinkedHashMap<>();
        if (visited.add(start)) {
            path.put(start, dependencies.getOrDefault(start, List.of()).iterator());
        }
        while (!path.isEmpty()) {
            Map.Entry<String, Iterator<String>> last = path.lastEntry();
            if (!last.getValue().hasNext()) {
                path.remove(last.getKey());
                continue;
            }
            String next = last.getValue().next();
            if (path.containsKey(next)) {
                List<String> cycle = path.keySet().stream().dropWhile(name -> !name.equals(next))
                        .map(SpecValidation::quoteIfNeeded).toList();
                problems.object(Kind.SERVICE, last.getKey()).field("depends_on", "depends_on").entry(next)
                        .fail("these services wait for each other: "
                                + String.join(", ", cycle.subList(0, Math.min(cycle.size(), MAX_SHOWN_CYCLE_LENGTH)))
                                + (cycle.size() > MAX_SHOWN_CYCLE_LENGTH ? ", …, " : ", ") + quoteIfNeeded(next)
                                + problems.spelling("", ": leave one dependency out"));
                return;
            }
            if (visited.add(next)) {
                path.put(next, dependencies.getOrDefault(next, List.of()).iterator());
            }
        }
    }

    private static void checkServices(StackSpec stack, ProblemCollector parent) {
        RequestSizes.checkLength(stack.getServicesList(), parent.field("services", "services"));
        PortClaims claims = new PortClaims();
        DomainClaims domainClaims = new DomainClaims();
        for (StackService service : stack.getServicesList()) {
            ServiceSpec spec = service.getSpec();
            ProblemCollector problems = parent.object(Kind.SERVICE, spec.getName());
            SpecValidation.check(spec, problems);
            RequestSizes.checkFields(spec, problems);
            List<IngressPort> ingress = spec.getEndpoint().getPortsList();
            List<PortConfig> host = spec.getTask().getPortsList();
            claims.conflicts(ingress, host).forEach(conflict -> problems.field("endpoint.ports", "publish")
                    .entry(conflict.number()).fail(conflict.message() + ": choose another one"));
            claims.add(spec.getName(), ingress, host);
            claimDomains(spec, domainClaims, problems);
        }
    }

    private static void claimDomains(ServiceSpec spec, DomainClaims claims, ProblemCollector problems) {
        List<LocatedDomain> domains = DomainValidation.locate(spec, problems);
        domains.forEach(located -> claims.conflicts(List.of(located.domain()))
                .forEach(conflict -> located.problems().withSubject("").fail(conflict.message())));
        claims.add(spec.getName(), domains.stream().map(LocatedDomain::domain).toList());
    }

    private static void checkAliases(StackSpec stack, ProblemCollector problems) {
        Map<String, ServiceSpec> services = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        stack.getServicesList().forEach(service -> services.put(service.getSpec().getName(), service.getSpec()));
        for (ServiceSpec spec : services.values()) {
            for (NetworkAttachment network : spec.getTask().getNetworksList()) {
                for (String alias : network.getAliasesList()) {
                    ServiceSpec other = services.getOrDefault(alias, spec);
                    boolean shadows = !other.getName().equals(spec.getName()) && other.getTask().getNetworksList()
                            .stream().anyMatch(otherNetwork -> otherNetwork.getTarget().equals(network.getTarget()));
                    problems.object(Kind.SERVICE, spec.getName()).field("task.networks").entry(alias).warnIf(shadows,
                            "alias " + alias + " is also the name of service " + other.getName() + " in network "
                                    + network.getTarget() + ": callers reach either: use another alias");
                }
            }
        }
    }

    private static void checkNetworks(List<StackNetwork> networks, ProblemCollector parent) {
        record Subnet(String network, AddressRange range) {}
        List<Subnet> subnets = new ArrayList<>();
        for (StackNetwork network : networks) {
            ProblemCollector problems = parent.object(Kind.NETWORK, network.getName());
            ObjectValidation.checkNetwork(network.getName(), network.getLabelsList(), network.getNetwork(), problems);
            AddressRange.parse(network.getNetwork().getSubnet()).ifPresent(range -> {
                subnets.stream().filter(other -> other.range().overlaps(range)).findFirst()
                        .ifPresent(other -> problems.field("network.subnet").fail(range + " overlaps " + other.range()
                                + " of network " + other.network() + ": use another range"));
                subnets.add(new Subnet(network.getName(), range));
            });
        }
    }

    private static void checkFiles(Kind kind, List<StackFile> files, ProblemCollector parent) {
        for (StackFile file : files) {
            ProblemCollector problems = parent.object(kind, file.getName());
            ObjectValidation.checkFileName(kind, file.getName(), problems);
            ObjectValidation.checkFileContent(kind, file.getName(), file.getData(), file.getTemplateDriver(), problems);
            problems.field("labels", "labels").checkLabels(file.getLabelsList());
        }
    }
}

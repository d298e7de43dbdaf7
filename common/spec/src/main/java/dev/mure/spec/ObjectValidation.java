package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;
import static dev.mure.spec.SpecValidation.quoteIfNeeded;

import com.google.protobuf.ByteString;
import dev.mure.node.AddressRange;
import dev.mure.node.Mtu;
import dev.mure.node.SubnetLayout;
import dev.mure.node.template.TaskTemplate;
import dev.mure.node.template.TemplateException;
import dev.mure.spec.SpecProblem.Kind;
import dev.mure.v1.Label;
import dev.mure.v1.Network;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Validates networks, secrets and configs before they are stored. No message reveals the content of a secret. */
public final class ObjectValidation {

    private static final Pattern NETWORK_NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,61}[a-zA-Z0-9])?");
    private static final Pattern FILE_NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9_.-]{0,62}[a-zA-Z0-9])?");
    /** Networks that every Docker engine has or creates automatically. */
    private static final Set<String> RESERVED_NETWORKS = Set.of("host", "none", "bridge", "ingress", "docker_gwbridge");
    private static final int MIN_PREFIX = 8;

    private ObjectValidation() {}

    public static void checkNetwork(String name, List<Label> labels, Network network) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkNetwork(name, labels, network, problems));
    }

    /** Checks the name of a secret or config. */
    public static void checkFileName(Kind kind, String name) throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkFileName(kind, name, problems));
    }

    /** Checks the content of a secret or config. */
    public static void checkFileContent(Kind kind, String name, ByteString data, String templateDriver)
            throws InvalidSpecException {
        ProblemCollector.enforce(problems -> checkFileContent(kind, name, data, templateDriver, problems));
    }

    static void checkNetwork(String name, List<Label> labels, Network network, ProblemCollector problems) {
        String subject = "network " + quoteIfNeeded(name);
        problems.field("name", "network").require(NETWORK_NAME.matcher(name).matches(), quote(name)
                + " is not a valid name: use 1 to 63 letters, digits and -_., first and last a letter or digit");
        problems.field("name", subject).require(!RESERVED_NETWORKS.contains(name.toLowerCase(Locale.ROOT)),
                "Docker has a network of that name on every node: "
                        + problems.spelling("use another name", "use another name, or external: true"));
        problems.field("labels", "labels").checkLabels(labels);
        problems.field("network.options", "options").checkLabels(network.getOptionsList());
        for (Label option : network.getOptionsList()) {
            problems.field("network.options", subject).entry(option.getKey()).require(
                    !option.getKey().equals(Mtu.OPTION) || Mtu.parse(option.getValue()).isPresent(),
                    "option " + Mtu.OPTION + ": " + quote(option.getValue())
                            + " is not a valid MTU: use a number from " + Mtu.MIN + " to "
                            + Mtu.MAX);
        }
        if (!network.getSubnet().isEmpty()) {
            checkSubnet(network.getSubnet(), problems.field("network.subnet", subject));
        }
    }

    private static void checkSubnet(String subnet, ProblemCollector problems) {
        String displayed = quoteIfNeeded(subnet);
        Optional<AddressRange> range = AddressRange.parse(subnet).filter(_ -> subnet.indexOf('/') > 0);
        if (subnet.indexOf(':') >= 0) {
            problems.fail(displayed + ": networks have IPv4 addresses only: give a range such as 10.80.0.0/16");
        } else if (range.isEmpty()) {
            problems.fail(displayed + " is not an address range: write it like 10.80.0.0/16");
        } else {
            int prefix = range.get().prefix();
            problems.require(prefix >= MIN_PREFIX && prefix <= SubnetLayout.MAX_PREFIX,
                    displayed + " is too " + (prefix < MIN_PREFIX ? "large" : "small") + ": use one from /"
                            + MIN_PREFIX + " to /" + SubnetLayout.MAX_PREFIX);
        }
    }

    static boolean isValidFileName(String name) {
        return FILE_NAME.matcher(name).matches();
    }

    static void checkFileName(Kind kind, String name, ProblemCollector problems) {
        problems.field("name", kindName(kind)).require(isValidFileName(name), quote(name)
                + " is not a valid name: use 1 to 64 letters, digits and -_., first and last a letter or digit");
    }

    static void checkFileContent(Kind kind, String name, ByteString data, String driver, ProblemCollector problems) {
        String file = kindName(kind) + " " + name;
        int maxBytes = kind == Kind.SECRET ? SpecLimits.SECRET_BYTES : SpecLimits.CONFIG_BYTES;
        problems.require(!data.isEmpty() && data.size() <= maxBytes,
                file + " has " + data.size() + " bytes: it must have at least 1 and at most " + maxBytes);
        if (!driver.isEmpty()
                && problems.field("template_driver", "template-driver").require(driver.equals(TaskTemplate.DRIVER),
                        quote(driver) + " is not known: the only one is " + TaskTemplate.DRIVER)
                && problems.require(data.isValidUtf8(), file + " is not UTF-8 text, so it can't be a template")) {
            try {
                TaskTemplate _ = TaskTemplate.parse(data.toStringUtf8());
            } catch (TemplateException e) {
                problems.fail(file + " is not a valid template: line " + e.line()
                        + (kind == Kind.SECRET ? " can't be read" : ": " + e.getMessage()));
            }
        }
    }

    static String kindName(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }
}

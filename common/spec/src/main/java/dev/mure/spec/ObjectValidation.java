package dev.mure.spec;

import static dev.mure.spec.SpecValidation.plain;
import static dev.mure.spec.SpecValidation.quoted;

import com.google.protobuf.ByteString;
import dev.mure.node.AddressRange;
import dev.mure.node.SubnetLayout;
import dev.mure.node.Mtu;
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
    private static final Set<String> OF_DOCKER = Set.of("host", "none", "bridge", "ingress", "docker_gwbridge");
    private static final int SHORTEST_PREFIX = 8;

    private ObjectValidation() {}

    public static void checkNetwork(String name, List<Label> labels, Network network) throws InvalidSpecException {
        ProblemCollector.enforce(check -> checkNetwork(name, labels, network, check));
    }

    /** Checks the name of a secret or config. */
    public static void checkFileName(Kind kind, String name) throws InvalidSpecException {
        ProblemCollector.enforce(check -> checkFileName(kind, name, check));
    }

    /** Checks the content of a secret or config. */
    public static void checkFileContent(Kind kind, String name, ByteString data, String templateDriver)
            throws InvalidSpecException {
        ProblemCollector.enforce(check -> checkFileContent(kind, name, data, templateDriver, check));
    }

    static void checkNetwork(String name, List<Label> labels, Network network, ProblemCollector check) {
        String subject = "network " + plain(name);
        check.field("name", "network").require(NETWORK_NAME.matcher(name).matches(), quoted(name)
                + " is not a valid name: use 1 to 63 letters, digits and -_., first and last a letter or digit");
        check.field("name", subject).require(!OF_DOCKER.contains(name.toLowerCase(Locale.ROOT)),
                "Docker has a network of that name on every node: "
                        + check.term("use another name", "use another name, or external: true"));
        check.field("labels", "labels").labels(labels);
        check.field("network.options", "options").labels(network.getOptionsList());
        for (Label option : network.getOptionsList()) {
            check.field("network.options", subject).entry(option.getKey()).require(
                    !option.getKey().equals(Mtu.OPTION) || Mtu.parse(option.getValue()).isPresent(),
                    "option " + Mtu.OPTION + ": " + quoted(option.getValue())
                            + " is no size of packets: use a number from " + Mtu.SMALLEST + " to "
                            + Mtu.LARGEST);
        }
        if (!network.getSubnet().isEmpty()) {
            checkSubnet(network.getSubnet(), check.field("network.subnet", subject));
        }
    }

    private static void checkSubnet(String subnet, ProblemCollector check) {
        String given = plain(subnet);
        Optional<AddressRange> range = AddressRange.parse(subnet).filter(_ -> subnet.indexOf('/') > 0);
        if (subnet.indexOf(':') >= 0) {
            check.fail(given + ": networks have IPv4 addresses only: give a range such as 10.80.0.0/16");
        } else if (range.isEmpty()) {
            check.fail(given + " is no range of addresses: write it like 10.80.0.0/16");
        } else {
            int prefix = range.get().prefix();
            check.require(prefix >= SHORTEST_PREFIX && prefix <= SubnetLayout.LONGEST_PREFIX,
                    given + " is too " + (prefix < SHORTEST_PREFIX ? "large" : "small") + ": use one from /"
                            + SHORTEST_PREFIX + " to /" + SubnetLayout.LONGEST_PREFIX);
        }
    }

    static void checkFileName(Kind kind, String name, ProblemCollector check) {
        check.field("name", word(kind)).require(FILE_NAME.matcher(name).matches(), quoted(name)
                + " is not a valid name: use 1 to 64 letters, digits and -_., first and last a letter or digit");
    }

    static void checkFileContent(Kind kind, String name, ByteString data, String driver, ProblemCollector check) {
        String file = word(kind) + " " + name;
        int most = kind == Kind.SECRET ? SpecLimits.SECRET_BYTES : SpecLimits.CONFIG_BYTES;
        check.require(!data.isEmpty() && data.size() <= most,
                file + " has " + data.size() + " bytes: it must have at least 1 and at most " + most);
        if (!driver.isEmpty()
                && check.field("template_driver", "template-driver").require(driver.equals(TaskTemplate.DRIVER),
                        quoted(driver) + " is not known: the only one is " + TaskTemplate.DRIVER)
                && check.require(data.isValidUtf8(), file + " is no text in UTF-8, so it can't be a template")) {
            try {
                TaskTemplate _ = TaskTemplate.parse(data.toStringUtf8());
            } catch (TemplateException fault) {
                check.fail(file + " is no valid template: line " + fault.line()
                        + (kind == Kind.SECRET ? " can't be read" : ": " + fault.getMessage()));
            }
        }
    }

    static String word(Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }
}

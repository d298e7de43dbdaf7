package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Applies defaults to, and validates, the targets of a task's secrets and configs. */
final class FileTargets {

    private static final String SECRETS_DIRECTORY = "/run/secrets";
    private static final String ROOT = "";
    /** An absolute path in which no segment is empty, {@code .} or {@code ..}. */
    private static final Pattern PATH = Pattern.compile("(/(?!\\.{1,2}(/|$))[^/\0]+)+");
    private static final int DEFAULT_MODE = 0444;
    private static final int MAX_MODE = 0777;
    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");
    private static final Pattern NUMBER = Pattern.compile("[0-9]{1,9}");
    private static final Comparator<SecretReference> SECRET_ORDER = Comparator
            .comparing(SecretReference::getSecretName)
            .thenComparing(secret -> secret.getFile().getName())
            .thenComparing(SecretReference::getEnv);
    private static final Comparator<ConfigReference> CONFIG_ORDER = Comparator.comparing(ConfigReference::getConfigName)
            .thenComparing(config -> config.getFile().getName());

    private FileTargets() {}

    /** Applies defaults and sorts the secrets, because equivalent specs must be equal. */
    static List<SecretReference> completeSecrets(List<SecretReference> secrets) {
        return secrets.stream().map(FileTargets::complete).sorted(SECRET_ORDER).toList();
    }

    static List<ConfigReference> completeConfigs(List<ConfigReference> configs) {
        return configs.stream()
                .map(config -> config.toBuilder().setFile(complete(config.getFile(), config.getConfigName(), ROOT))
                        .build())
                .sorted(CONFIG_ORDER)
                .toList();
    }

    private static SecretReference complete(SecretReference secret) {
        return secret.hasFile() || secret.getEnv().isEmpty()
                ? secret.toBuilder().setFile(complete(secret.getFile(), secret.getSecretName(), SECRETS_DIRECTORY))
                        .build()
                : secret;
    }

    private static FileTarget complete(FileTarget file, String name, String base) {
        return file.toBuilder()
                .setName(normalize(file.getName().isEmpty() ? name : file.getName(), base))
                .setUid(file.getUid().isEmpty() ? "0" : file.getUid())
                .setGid(file.getGid().isEmpty() ? "0" : file.getGid())
                .setMode(file.hasMode() ? file.getMode() & MAX_MODE : DEFAULT_MODE)
                .build();
    }

    /**
     * Resolves {@code .}, {@code ..} and redundant slashes, as Swarm does, so that agents never see them. A relative
     * target stays relative unless it leaves the base directory.
     */
    private static String normalize(String target, String base) {
        String path = ContainerPaths.normalize(absolute(target, base));
        return !target.startsWith("/") && path.startsWith(base + '/') ? path.substring(base.length() + 1) : path;
    }

    private static String absolute(String target, String base) {
        return target.startsWith("/") ? target : base + '/' + target;
    }

    static void check(ContainerSpec container, ProblemCollector problems) {
        Set<String> usedPaths = new TreeSet<>();
        ProblemCollector secrets = problems.field("secrets", "secret");
        for (SecretReference secret : container.getSecretsList()) {
            String name = nameOf(secret.getSecretName(), secret.getSecretId());
            if (secrets.require(!name.isEmpty(), "a name is required")
                    && (secret.hasFile() || secret.getEnv().isEmpty())) {
                check(secret.getFile(), name, SECRETS_DIRECTORY, usedPaths, secrets);
            }
        }
        ProblemCollector configs = problems.field("configs", "config");
        for (ConfigReference config : container.getConfigsList()) {
            String name = nameOf(config.getConfigName(), config.getConfigId());
            if (configs.require(!name.isEmpty(), "a name is required")) {
                check(config.getFile(), name, ROOT, usedPaths, configs);
            }
        }
        checkVariables(container, secrets);
    }

    private static String nameOf(String name, String id) {
        return name.isEmpty() ? id : name;
    }

    private static void check(FileTarget sent, String name, String base, Set<String> usedPaths,
            ProblemCollector parent) {
        FileTarget file = complete(sent, name, base);
        String target = sent.getName().isEmpty() ? name : sent.getName();
        ProblemCollector problems = parent.entry(target);
        String path = absolute(file.getName(), base);
        problems.warnIf(!file.getName().equals(target), "target " + quote(target) + " means the file " + quote(path));
        if (problems.require(PATH.matcher(path).matches() && !path.equals(SECRETS_DIRECTORY),
                "target " + quote(target) + " is not the path of a file: add a file name")
                && problems.require(usedPaths.add(path),
                        "target " + quote(path) + " is given twice: use another target")) {
            usedPaths.stream().filter(other -> path.startsWith(other + '/') || other.startsWith(path + '/')).findFirst()
                    .ifPresent(other -> problems.fail("of the targets " + quote(other) + " and " + quote(path)
                            + " one would have to be both a directory and a file: use another target"));
        }
        problems.require(NUMBER.matcher(file.getUid()).matches(), "uid " + quote(file.getUid()) + " is not a number");
        problems.require(NUMBER.matcher(file.getGid()).matches(), "gid " + quote(file.getGid()) + " is not a number");
        problems.warnIf(sent.hasMode() && sent.getMode() != file.getMode(),
                "mode 0" + Integer.toUnsignedString(sent.getMode(), 8) + " is applied as 0"
                        + Integer.toOctalString(file.getMode()) + ": use an octal number up to 0777");
    }

    private static void checkVariables(ContainerSpec container, ProblemCollector secrets) {
        Set<String> variables = new HashSet<>();
        container.getEnvList().forEach(variable -> variables.add(variable.split("=", 2)[0]));
        for (SecretReference secret : container.getSecretsList()) {
            String name = secret.getEnv();
            ProblemCollector problems = secrets.entry(name);
            if (!name.isEmpty() && problems.require(VARIABLE.matcher(name).matches(),
                    "env " + quote(name) + " is not the name of a variable: use letters, digits and '_'")) {
                problems.require(variables.add(name), "the variable " + name + " is given twice: use another name");
            }
        }
    }
}

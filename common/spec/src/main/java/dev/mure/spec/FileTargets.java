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
                .map(config -> config.toBuilder().setFile(complete(config.getFile(), config.getConfigName())).build())
                .sorted(CONFIG_ORDER)
                .toList();
    }

    private static SecretReference complete(SecretReference secret) {
        return secret.hasFile() || secret.getEnv().isEmpty()
                ? secret.toBuilder().setFile(complete(secret.getFile(), secret.getSecretName())).build()
                : secret;
    }

    private static FileTarget complete(FileTarget file, String name) {
        return file.toBuilder()
                .setName(file.getName().isEmpty() ? name : file.getName())
                .setUid(file.getUid().isEmpty() ? "0" : file.getUid())
                .setGid(file.getGid().isEmpty() ? "0" : file.getGid())
                .setMode(file.hasMode() ? file.getMode() : DEFAULT_MODE)
                .build();
    }

    static void check(ContainerSpec container, ProblemCollector problems) {
        Set<String> usedPaths = new TreeSet<>();
        ProblemCollector secrets = problems.field("secrets", "secret");
        for (SecretReference secret : container.getSecretsList()) {
            String name = nameOf(secret.getSecretName(), secret.getSecretId());
            if (secrets.require(!name.isEmpty(), "a name is required")
                    && (secret.hasFile() || secret.getEnv().isEmpty())) {
                check(complete(secret.getFile(), name), SECRETS_DIRECTORY, usedPaths, secrets);
            }
        }
        ProblemCollector configs = problems.field("configs", "config");
        for (ConfigReference config : container.getConfigsList()) {
            String name = nameOf(config.getConfigName(), config.getConfigId());
            if (configs.require(!name.isEmpty(), "a name is required")) {
                check(complete(config.getFile(), name), ROOT, usedPaths, configs);
            }
        }
        checkVariables(container, secrets);
    }

    private static String nameOf(String name, String id) {
        return name.isEmpty() ? id : name;
    }

    private static void check(FileTarget file, String base, Set<String> usedPaths, ProblemCollector parent) {
        ProblemCollector problems = parent.entry(file.getName());
        String path = file.getName().startsWith("/") ? file.getName() : base + '/' + file.getName();
        if (problems.require(PATH.matcher(path).matches() && !path.equals(SECRETS_DIRECTORY),
                "target " + quote(file.getName())
                        + " is not the path of a file: leave out '.', '..' and '/' at its end")
                && problems.require(usedPaths.add(path),
                        "target " + quote(path) + " is given twice: use another target")) {
            usedPaths.stream().filter(other -> path.startsWith(other + '/') || other.startsWith(path + '/')).findFirst()
                    .ifPresent(other -> problems.fail("of the targets " + quote(other) + " and " + quote(path)
                            + " one would have to be both a directory and a file: use another target"));
        }
        problems.require(NUMBER.matcher(file.getUid()).matches(), "uid " + quote(file.getUid()) + " is not a number");
        problems.require(NUMBER.matcher(file.getGid()).matches(), "gid " + quote(file.getGid()) + " is not a number");
        problems.require(file.getMode() >= 0 && file.getMode() <= MAX_MODE,
                "mode 0" + Integer.toUnsignedString(file.getMode(), 8) + " is out of range: use at most 0777");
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

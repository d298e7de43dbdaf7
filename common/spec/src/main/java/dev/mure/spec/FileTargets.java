package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quote;

import dev.mure.v1.ConfigReference;
import dev.mure.v1.ContainerSpec;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Applies defaults to, and validates, the targets of a task's secrets and configs. */
final class FileTargets {

    static final int DEFAULT_MODE = 0444;
    private static final String SECRETS_DIRECTORY = "/run/secrets";
    private static final String ROOT = "";
    /** An absolute path in which no segment is empty, {@code .} or {@code ..}. */
    private static final Pattern PATH = Pattern.compile("(/(?!\\.{1,2}(/|$))[^/\0]+)++");
    private static final int MAX_MODE = 0777;
    private static final Pattern VARIABLE = Pattern.compile("[A-Za-z_][A-Za-z0-9_]*");
    private static final Comparator<SecretReference> SECRET_ORDER = Comparator
            .comparing(SecretReference::getSecretName)
            .thenComparing(secret -> secret.getFile().getName())
            .thenComparing(SecretReference::getEnv);
    private static final Comparator<ConfigReference> CONFIG_ORDER = Comparator.comparing(ConfigReference::getConfigName)
            .thenComparing(config -> config.getFile().getName());

    /**
     * @param spellings each target as it was sent, with its base directory; a swarm rejects only these duplicates
     */
    private record UsedTargets(Set<List<String>> spellings, Set<String> paths) {}

    private FileTargets() {}

    /**
     * Applies defaults to the secrets and configs, and sorts them, because equivalent specs must be equal. Of several
     * files with one path only the last remains, which in a swarm is mounted over the others; configs follow secrets.
     */
    static void complete(ContainerSpec.Builder container) {
        Set<String> usedPaths = new HashSet<>();
        List<ConfigReference> configs = new ArrayList<>();
        for (ConfigReference sent : container.getConfigsList().reversed()) {
            FileTarget file = complete(sent.getFile(), sent.getConfigName(), ROOT);
            if (usedPaths.add(absolute(file.getName(), ROOT))) {
                configs.add(sent.toBuilder().setFile(file).build());
            }
        }
        List<SecretReference> secrets = new ArrayList<>();
        for (SecretReference sent : container.getSecretsList().reversed()) {
            SecretReference secret = complete(sent);
            if (!secret.hasFile() || usedPaths.add(absolute(secret.getFile().getName(), SECRETS_DIRECTORY))) {
                secrets.add(secret);
            } else if (!secret.getEnv().isEmpty()) {
                secrets.add(secret.toBuilder().clearFile().build());
            }
        }
        secrets.sort(SECRET_ORDER);
        configs.sort(CONFIG_ORDER);
        container.clearSecrets().addAllSecrets(secrets).clearConfigs().addAllConfigs(configs);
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
                .setUid(FileOwners.normalize(file.getUid()))
                .setGid(FileOwners.normalize(file.getGid()))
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
        UsedTargets used = new UsedTargets(new HashSet<>(), new TreeSet<>());
        ProblemCollector secrets = problems.field("secrets", "secret");
        for (SecretReference secret : container.getSecretsList()) {
            String name = nameOf(secret.getSecretName(), secret.getSecretId());
            if (secrets.require(!name.isEmpty(), "a name is required")
                    && (secret.hasFile() || secret.getEnv().isEmpty())) {
                check(secret.getFile(), name, SECRETS_DIRECTORY, used, secrets);
            }
        }
        ProblemCollector configs = problems.field("configs", "config");
        for (ConfigReference config : container.getConfigsList()) {
            String name = nameOf(config.getConfigName(), config.getConfigId());
            if (configs.require(!name.isEmpty(), "a name is required")) {
                check(config.getFile(), name, ROOT, used, configs);
            }
        }
        checkVariables(container, secrets);
    }

    private static String nameOf(String name, String id) {
        return name.isEmpty() ? id : name;
    }

    private static void check(FileTarget sent, String name, String base, UsedTargets used, ProblemCollector parent) {
        FileTarget file = complete(sent, name, base);
        String target = sent.getName().isEmpty() ? name : sent.getName();
        ProblemCollector problems = parent.entry(target);
        String path = absolute(file.getName(), base);
        problems.warnIf(!file.getName().equals(target), "target " + quote(target) + " means the file " + quote(path));
        if (problems.require(PATH.matcher(path).matches() && !path.equals(SECRETS_DIRECTORY),
                "target " + quote(target) + " is not the path of a file: add a file name")
                && problems.require(used.spellings.add(List.of(base, target)),
                        "target " + quote(path) + " is given twice: use another target")) {
            problems.warnIf(!used.paths.add(path), "target " + quote(path) + " is given twice: the last file applies");
            used.paths.stream().filter(other -> path.startsWith(other + '/') || other.startsWith(path + '/'))
                    .findFirst()
                    .ifPresent(other -> problems.fail("of the targets " + quote(other) + " and " + quote(path)
                            + " one would have to be both a directory and a file: use another target"));
        }
        FileOwners.check("uid", sent.getUid(), problems);
        FileOwners.check("gid", sent.getGid(), problems);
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

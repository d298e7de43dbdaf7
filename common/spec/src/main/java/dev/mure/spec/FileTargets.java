package dev.mure.spec;

import static dev.mure.spec.SpecValidation.quoted;
import static dev.mure.spec.SpecValidation.require;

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

/** Where a task finds its secrets and configs: defaults and checks. */
final class FileTargets {

    private static final String SECRETS = "/run/secrets";
    private static final String ROOT = "";
    /** An absolute one, of names that are none of the empty one, {@code .} and {@code ..}. */
    private static final Pattern PATH = Pattern.compile("(/(?!\\.{1,2}(/|$))[^/\0]+)+");
    private static final int READABLE = 0444;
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

    /** Sorted, since two specs that mean the same must be equal. */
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
                .setMode(file.hasMode() ? file.getMode() : READABLE)
                .build();
    }

    static void check(ContainerSpec container) throws InvalidSpecException {
        Set<String> taken = new TreeSet<>();
        for (SecretReference secret : container.getSecretsList()) {
            require(!secret.getSecretName().isEmpty() || !secret.getSecretId().isEmpty(),
                    "secret: say which one, by its name");
            if (secret.hasFile() || secret.getEnv().isEmpty()) {
                check("secret", complete(secret.getFile(), nameOf(secret.getSecretName(), secret.getSecretId())),
                        SECRETS, taken);
            }
        }
        for (ConfigReference config : container.getConfigsList()) {
            require(!config.getConfigName().isEmpty() || !config.getConfigId().isEmpty(),
                    "config: say which one, by its name");
            check("config", complete(config.getFile(), nameOf(config.getConfigName(), config.getConfigId())), ROOT,
                    taken);
        }
        checkVariables(container);
    }

    private static String nameOf(String name, String id) {
        return name.isEmpty() ? id : name;
    }

    private static void check(String kind, FileTarget file, String base, Set<String> taken)
            throws InvalidSpecException {
        String path = file.getName().startsWith("/") ? file.getName() : base + '/' + file.getName();
        require(PATH.matcher(path).matches() && !path.equals(SECRETS), kind + ": target " + quoted(file.getName())
                + " is not the path of a file: leave out '.', '..' and '/' at its end");
        require(taken.add(path), kind + ": target " + quoted(path) + " is given twice: use another target");
        for (String other : taken) {
            require(!path.startsWith(other + '/') && !other.startsWith(path + '/'), kind + ": of the targets "
                    + quoted(other) + " and " + quoted(path)
                    + " one would have to be a folder and a file: use another target");
        }
        checkId(kind, "uid", file.getUid());
        checkId(kind, "gid", file.getGid());
        require(file.getMode() >= 0 && file.getMode() <= MAX_MODE, kind + ": mode 0"
                + Integer.toUnsignedString(file.getMode(), 8) + " is not possible: use at most 0777");
    }

    private static void checkId(String kind, String which, String id) throws InvalidSpecException {
        require(NUMBER.matcher(id).matches(), kind + ": " + which + " " + quoted(id) + " is not a number");
    }

    private static void checkVariables(ContainerSpec container) throws InvalidSpecException {
        Set<String> variables = new HashSet<>();
        container.getEnvList().forEach(variable -> variables.add(variable.split("=", 2)[0]));
        for (SecretReference secret : container.getSecretsList()) {
            if (!secret.getEnv().isEmpty()) {
                require(VARIABLE.matcher(secret.getEnv()).matches(), "secret: env " + quoted(secret.getEnv())
                        + " is not the name of a variable: use letters, digits and '_'");
                require(variables.add(secret.getEnv()),
                        "secret: the variable " + secret.getEnv() + " is given twice: use another name");
            }
        }
    }
}

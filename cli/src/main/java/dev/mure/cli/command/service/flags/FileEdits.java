package dev.mure.cli.command.service.flags;

import dev.mure.cli.command.ListFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Applies flag changes to the secrets or configs of a service. References are removed by name. An added reference
 * replaces one with the same name and target, and so picks up the latest content.
 *
 * @param allowsEnv true if a reference may also be exposed as an environment variable
 * @param factory creates a reference from an option
 * @param name returns the name of a reference
 * @param targetKey returns a key that is unique among the references with the same name
 */
record FileEdits<T>(boolean allowsEnv, Function<FileOption, T> factory, Function<T, String> name,
        Function<T, String> targetKey) implements ListFlags.Rule<T> {

    static final FileEdits<SecretReference> SECRETS = new FileEdits<>(true, FileEdits::secret,
            SecretReference::getSecretName,
            secret -> targetKey(secret.hasFile() || secret.getEnv().isEmpty(), secret.getFile(), secret.getSecretName())
                    + '=' + secret.getEnv());
    static final FileEdits<ConfigReference> CONFIGS = new FileEdits<>(false, FileEdits::config,
            ConfigReference::getConfigName, config -> targetKey(true, config.getFile(), config.getConfigName()));

    private static String targetKey(boolean isFile, FileTarget file, String name) {
        if (!isFile) {
            return "";
        }
        return file.getName().isEmpty() ? name : file.getName();
    }

    private static SecretReference secret(FileOption option) {
        SecretReference.Builder secret =
                SecretReference.newBuilder().setSecretName(option.source()).setEnv(option.env());
        return option.target().equals(FileTarget.getDefaultInstance())
                ? secret.build()
                : secret.setFile(option.target()).build();
    }

    private static ConfigReference config(FileOption option) {
        return ConfigReference.newBuilder().setConfigName(option.source()).setFile(option.target()).build();
    }

    @Override
    public List<T> change(List<T> list, List<String> removed, List<String> added, String removeFlag, String addFlag,
            CliEnvironment environment) {
        List<T> result = new ArrayList<>(list);
        result.removeIf(existing -> removed.contains(name.apply(existing)));
        for (String text : added) {
            T reference = factory.apply(FileOption.parse(addFlag, text, allowsEnv));
            result.removeIf(existing -> name.apply(existing).equals(name.apply(reference))
                    && targetKey.apply(existing).equals(targetKey.apply(reference)));
            result.add(reference);
        }
        return result;
    }

    @Override
    public boolean matchesAny(List<T> list, String removed, String removeFlag) {
        return names(list).contains(removed);
    }

    @Override
    public List<String> names(List<T> list) {
        return list.stream().map(name).distinct().toList();
    }
}

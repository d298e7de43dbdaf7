package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import dev.mure.v1.StackFile;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/** Reads the {@code secrets} and {@code configs} keys, both of a service and at the top level. */
final class SecretAndConfigKeys {
    static final String SECRETS = "secrets";
    static final String CONFIGS = "configs";
    /** The keys of a declaration that provide its content. */
    private static final List<String> SOURCES = List.of("file", "environment", "content", MureExtension.KEY);
    private static final int DEFAULT_MODE = 0444;

    static final KeyTable SECRET = declaration().key("driver", (value, _) -> rejectDriver(value)).key("driver_opts",
            (value, _) -> rejectDriver(value));
    static final KeyTable CONFIG = declaration().key("content", CommonSyntaxes.STRING).withExtension();
    static final KeyTable KEYS = new KeyTable(FileTarget.getDescriptor())
            .key("source", CommonSyntaxes.STRING)
            .field("target", "name")
            .fields("uid", "gid", "mode")
            .withExtension();
    static final ValueSyntax SECRETS_SYNTAX = syntax("/run/secrets/");
    static final ValueSyntax CONFIGS_SYNTAX = syntax("/");

    private SecretAndConfigKeys() {}

    /**
     * @param directory the base of relative targets
     */
    private static ValueSyntax syntax(String directory) {
        return CommonSyntaxes.list(KEYS.withPreprocessor(SecretAndConfigKeys::toLongForm),
                file -> List.of(target(file).startsWith("/") ? target(file) : directory + target(file)));
    }

    private static KeyTable declaration() {
        return StackNamespace.declarationKeys(StackFile.getDescriptor()).fields("template_driver")
                .key("file", CommonSyntaxes.PATH)
                .key("environment", CommonSyntaxes.STRING);
    }

    private static YamlValue rejectDriver(YamlValue value) {
        throw value.error("there are no drivers for secrets: use file, environment or external");
    }

    private static YamlValue toLongForm(YamlValue raw, ReadContext context) {
        YamlValue file = raw.toMapping("source");
        YamlValue mode = file.get("mode");
        if (mode.isUnquoted() && mode.text().matches("4[04][04]|500")) {
            context.warnings().add(mode.location(),
                    "counts as a decimal number, as with Docker: write 0" + mode.text());
        }
        return file;
    }

    private static String target(YamlValue file) {
        return file.get("target").textOr(file.get("source").text());
    }

    static SecretReference secret(YamlValue value, StackNamespace namespace) {
        return MureExtension.apply(value.get(MureExtension.KEY), SecretReference.newBuilder()
                .setSecretName(resolveName(SECRETS, value, namespace)).setFile(fileTarget(value, namespace))).build();
    }

    static ConfigReference config(YamlValue value, StackNamespace namespace) {
        return MureExtension.apply(value.get(MureExtension.KEY), ConfigReference.newBuilder()
                .setConfigName(resolveName(CONFIGS, value, namespace)).setFile(fileTarget(value, namespace))).build();
    }

    private static String resolveName(String section, YamlValue value, StackNamespace namespace) {
        YamlValue key = value.getRequired("source");
        return namespace.fullName(key.text(), namespace.lookUp(section, key));
    }

    private static FileTarget.Builder fileTarget(YamlValue value, StackNamespace namespace) {
        return KEYS
                .fill(value, FileTarget.newBuilder().setUid("0").setGid("0").setMode(DEFAULT_MODE),
                        namespace.warnings())
                .setName(target(value));
    }

    /** Drops the source that an earlier file gives an external object, as a file for development commonly does. */
    static YamlValue withoutOverriddenSource(YamlValue declaration) {
        YamlValue external = declaration.get("external");
        List<YamlValue> earlier = declaration.children().stream().takeWhile(value -> !value.equals(external)).toList();
        return declaration.filter(value -> !external.text().equals("true") || !SOURCES.contains(value.location().key())
                || !earlier.contains(value)
                || value.location().file().equals(external.location().file()));
    }

    /** Returns the secrets or configs that the stack owns. */
    static List<StackFile> ownedFiles(String section, StackNamespace namespace,
            BiFunction<String, YamlValue, ByteString> contentReader,
            ErrorCollector errors) {
        Map<String, StackFile> files = new TreeMap<>();
        namespace.document().get(section).entries().forEach((key, value) -> errors.run(() -> {
            if (!StackNamespace.isExternal(value)) {
                requireOneSource(section, value);
                StackFile.Builder file =
                        CONFIG.fill(namespace.withStackLabel(value), StackFile.newBuilder(), namespace.warnings())
                                .setName(namespace.fullName(key, value)).setData(contentReader.apply(section, value));
                if (files.put(file.getName(),
                        MureExtension.apply(value.get(MureExtension.KEY), file).build()) != null) {
                    throw value
                            .error("another one is called " + InputQuoting.quote(file.getName()) + " too: rename one");
                }
            }
        }));
        return List.copyOf(files.values());
    }

    /** True if the declaration's file exists, its variable is set, or it has the content itself. */
    static boolean hasContent(YamlValue declaration, ReadContext context) {
        if (declaration.has("file")) {
            return Files.exists(context.resolvePath(declaration.getRequired("file")));
        }
        return declaration.has("environment")
                ? context.variable(declaration.get("environment").text()).isPresent()
                : declaration.has("content");
    }

    private static void requireOneSource(String section, YamlValue declaration) {
        List<String> files = SOURCES.stream().filter(declaration::has)
                .map(key -> declaration.get(key).location().file()).toList();
        if (files.size() != 1) {
            throw declaration.error("needs exactly one of file, environment"
                    + (section.equals(CONFIGS) ? ", content" : "") + " and external: true"
                    + (files.stream().distinct().count() > 1
                            ? "; to replace the declaration in an earlier file, write !override after the name"
                            : ""));
        }
    }

    static ByteString readContent(YamlValue declaration, ReadContext context) {
        if (declaration.has("file")) {
            YamlValue file = declaration.getRequired("file");
            return context.fileSystem().readBytes(context.resolvePath(file), file.location());
        }
        YamlValue variable = declaration.get("environment");
        // The error omits the name: if the user wrote ${NAME}, interpolation has replaced it with the secret itself.
        String text = variable.isPresent()
                ? context.variable(variable.text()).orElseThrow(() -> variable
                        .error("no variable of that name is set: set it in the shell or in .env, and name it here without $"))
                : declaration.get("content").text();
        context.budget().charge(declaration.location(), 1, text.length());
        return ByteString.copyFromUtf8(text);
    }
}

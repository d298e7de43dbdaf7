package dev.mure.compose;

import com.google.protobuf.ByteString;
import dev.mure.v1.ConfigReference;
import dev.mure.v1.FileTarget;
import dev.mure.v1.SecretReference;
import dev.mure.v1.StackFile;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Reads the {@code secrets} and {@code configs} keys, both of a service and at the top level. */
final class SecretAndConfigKeys {
    static final String SECRETS = "secrets";
    static final String CONFIGS = "configs";
    private static final int READABLE = 0444;

    static final KeyTable SECRET = declaration().key("driver", (value, _) -> noDriver(value)).key("driver_opts",
            (value, _) -> noDriver(value));
    static final KeyTable CONFIG = declaration().key("content", CommonSyntaxes.TEXT).extended();
    static final KeyTable KEYS = new KeyTable(FileTarget.getDescriptor())
            .key("source", CommonSyntaxes.TEXT)
            .field("target", "name")
            .fields("uid", "gid", "mode")
            .extended();
    static final ValueSyntax FORM = CommonSyntaxes.list(KEYS.after(SecretAndConfigKeys::longForm),
            file -> List.of("source " + file.get("source").text(), "target " + target(file)));

    private SecretAndConfigKeys() {}

    private static KeyTable declaration() {
        return StackNamespace.declaration(StackFile.getDescriptor()).fields("template_driver").key("file", CommonSyntaxes.PATH)
                .key("environment", CommonSyntaxes.TEXT);
    }

    private static YamlValue noDriver(YamlValue value) {
        throw value.fault("there are no drivers for secrets: use file, environment or external");
    }

    private static YamlValue longForm(YamlValue written, ReadContext source) {
        YamlValue file = written.orUnder("source");
        YamlValue mode = file.get("mode");
        if (mode.isBare() && mode.text().matches("4[04][04]|500")) {
            source.warnings().add(mode.place(), "counts as a decimal number, as with Docker: write 0" + mode.text());
        }
        return file;
    }

    private static String target(YamlValue file) {
        return file.get("target").textOr(file.get("source").text());
    }

    static SecretReference secret(YamlValue value, StackNamespace namespace) {
        return MureExtension.apply(value.get(MureExtension.KEY), SecretReference.newBuilder()
                .setSecretName(name(SECRETS, value, namespace)).setFile(file(value, namespace))).build();
    }

    static ConfigReference config(YamlValue value, StackNamespace namespace) {
        return MureExtension.apply(value.get(MureExtension.KEY), ConfigReference.newBuilder()
                .setConfigName(name(CONFIGS, value, namespace)).setFile(file(value, namespace))).build();
    }

    private static String name(String section, YamlValue value, StackNamespace namespace) {
        YamlValue key = value.required("source");
        return namespace.name(key.text(), namespace.declared(section, key));
    }

    private static FileTarget.Builder file(YamlValue value, StackNamespace namespace) {
        return KEYS.fill(value, FileTarget.newBuilder().setUid("0").setGid("0").setMode(READABLE), namespace.warnings())
                .setName(target(value));
    }

    /** Returns the secrets or configs that the stack owns. */
    static List<StackFile> own(String section, StackNamespace namespace, Function<YamlValue, ByteString> contents,
            ErrorCollector errors) {
        Map<String, StackFile> files = new TreeMap<>();
        namespace.document().get(section).entries().forEach((key, value) -> errors.run(() -> {
            boolean external = StackNamespace.isExternal(value);
            if (!external
                    && Stream.of("file", "environment", "content", MureExtension.KEY).filter(value::has).count() != 1) {
                throw value
                        .fault("needs exactly one of file, environment" + (section.equals(CONFIGS) ? ", content" : "")
                                + " and external: true");
            }
            if (!external) {
                StackFile.Builder file =
                        CONFIG.fill(namespace.labelled(value), StackFile.newBuilder(), namespace.warnings())
                                .setName(namespace.name(key, value)).setData(contents.apply(value));
                if (files.put(file.getName(), MureExtension.apply(value.get(MureExtension.KEY), file).build()) != null) {
                    throw value.fault("another one is called " + InputQuoting.quoted(file.getName()) + " too: rename one");
                }
            }
        }));
        return List.copyOf(files.values());
    }

    static ByteString content(YamlValue declaration, ReadContext source) {
        if (declaration.has("file")) {
            YamlValue file = declaration.required("file");
            return source.disk().content(source.path(file), file.place());
        }
        YamlValue variable = declaration.get("environment");
        // The error omits the name: if the user wrote ${NAME}, interpolation has replaced it with the secret itself.
        String text = variable.isGiven()
                ? source.variable(variable.text()).orElseThrow(() -> variable
                        .fault("no variable of that name is set: set it in the shell or in .env, and name it here without $"))
                : declaration.get("content").text();
        source.budget().spend(declaration.place(), 1, text.length());
        return ByteString.copyFromUtf8(text);
    }
}

package dev.mure.compose;

import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.text.EnvFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads a service's {@code environment}, {@code env_file} and {@code label_file} keys. */
final class EnvironmentKeys {
    static final ValueSyntax SYNTAX = CommonSyntaxes.list(new KeyTable()
            .key("path", CommonSyntaxes.PATH)
            .key("required", CommonSyntaxes.BOOLEAN)
            .key("format", CommonSyntaxes.oneOf("raw"))
            .withPreprocessor((file, _) -> file.toMapping("path")));

    /**
     * A service with the values from its files and from the shell merged in, and with the file keys removed.
     *
     * @param rewritten the variables from its env files that differ from their raw lines
     */
    record Resolved(YamlValue service, List<DotEnv.Variable> rewritten) {}

    private EnvironmentKeys() {}

    static Resolved resolve(YamlValue service, ReadContext context) {
        YamlValue environment =
                service.get("environment").mapEntries((key, value) -> resolveVariable(key, value, context));
        Map<String, DotEnv.Variable> variables = read(service.get("env_file"), context.withDefaults(
                name -> Optional.of(environment.get(name)).filter(YamlValue::isPresent).map(YamlValue::text)));
        variables.keySet().removeAll(environment.entries().keySet());
        Map<String, DotEnv.Variable> labels =
                read(service.get("label_file").mapItems(file -> file.toMapping("path")), context);
        labels.keySet().removeAll(service.get("labels").entries().keySet());
        YamlValue resolved = service.without("env_file").without("label_file")
                .withUnlessEmpty("labels", addTo(service.get("labels"), labels, service.get("label_file")))
                .withUnlessEmpty("environment",
                        addTo(environment, variables, service.get("env_file")).filter(YamlValue::isPresent));
        List<DotEnv.Variable> rewritten = new ArrayList<>();
        variables.forEach((name, variable) -> {
            if (variable.rawLine().startsWith(name + '=')
                    && !variable.rawLine().equals(name + '=' + variable.value().get())) {
                rewritten.add(variable);
            }
        });
        return new Resolved(resolved, rewritten);
    }

    /** Gives the variables without a value that of the shell, or else removes them. */
    static YamlValue resolveVariables(YamlValue variables, ReadContext context) {
        return variables.mapEntries((key, value) -> resolveVariable(key, value, context)).filter(YamlValue::isPresent);
    }

    private static YamlValue addTo(YamlValue mapping, Map<String, DotEnv.Variable> variables, YamlValue files) {
        ErrorCollector errors = new ErrorCollector();
        Map<String, YamlValue> entries = new LinkedHashMap<>();
        variables.forEach(
                (name, variable) -> errors.run(() -> entries.put(name, files.withContent(variable.value().get()))));
        errors.throwIfAny();
        return CommonSyntaxes.KEY_VALUES.merge(files.withContent(entries), mapping);
    }

    private static YamlValue resolveVariable(String key, YamlValue value, ReadContext context) {
        if (key.isEmpty() || key.contains("=")) {
            throw new SourceLocation(value.location().file(), value.location().line())
                    .error("expected KEY: VALUE, or - KEY=VALUE");
        }
        if (!value.isPresent()) {
            Optional<String> inherited = context.variable(key);
            context.budget().charge(value.location(), 0, inherited.orElse("").length());
            return inherited.map(value::withContent).orElse(value);
        }
        if (value.text().isEmpty() && !context.variable(key).orElse("").isEmpty()) {
            context.warnings().add(value.location(),
                    key + " stays empty, although that variable is set: to take its value, write the name alone");
        }
        return value;
    }

    /** As in Compose, a file that is listed twice is read once, at its first position and with its last options. */
    private static Map<String, DotEnv.Variable> read(YamlValue files, ReadContext context) {
        Map<Path, YamlValue> byPath = new LinkedHashMap<>();
        files.items().forEach(file -> byPath.put(context.resolvePath(file.getRequired("path")), file));
        Map<String, DotEnv.Variable> variables = new LinkedHashMap<>();
        byPath.forEach((path, file) -> {
            if (!file.get("required").text().equals("false") || Files.exists(path)) {
                String name = context.fileSystem().displayName(path);
                String text = context.fileSystem().readText(path, file.location());
                if (file.has("format")) {
                    readRaw(name, text, context, variables);
                } else {
                    DotEnv.read(name, text, context, variables);
                }
            }
        });
        return variables;
    }

    private static void readRaw(String file, String text, ReadContext context, Map<String, DotEnv.Variable> variables) {
        try {
            for (EnvFile.Entry entry : EnvFile.parse(text)) {
                SourceLocation location = new SourceLocation(file, entry.line());
                context.budget().charge(location, 1, 0);
                String[] pair = entry.text().split("=", 2);
                Optional<String> value = pair.length == 2 ? Optional.of(pair[1]) : context.variable(pair[0]);
                value.ifPresent(
                        found -> variables.put(pair[0], DotEnv.Variable.literal(found, location, entry.text())));
            }
        } catch (EnvFile.InvalidLineException e) {
            throw new SourceLocation(file, e.line()).error("expected " + e.getMessage());
        }
    }
}

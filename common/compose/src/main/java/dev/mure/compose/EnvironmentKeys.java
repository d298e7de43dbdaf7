package dev.mure.compose;

import dev.mure.compose.yaml.SourceLocation;
import dev.mure.compose.yaml.YamlValue;
import dev.mure.docker.text.EnvFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads a service's {@code environment}, {@code env_file} and {@code label_file} keys. */
final class EnvironmentKeys {
    private static final KeyTable FILE =
            new KeyTable().key("path", CommonSyntaxes.PATH).key("required", CommonSyntaxes.BOOLEAN).key("format",
                    CommonSyntaxes.oneOf("raw"));
    /** Matches entries with quotes, a comment or trailing whitespace, which Compose would strip from the value. */
    private static final Pattern STRIPPED_BY_COMPOSE = Pattern.compile("(?s)[^=]*+=(\".*\"|'.*'|.* #.*|.*\\h)");
    /** Matches entries with a variable or {@code $$} outside single quotes, which Compose would replace. */
    private static final Pattern EXPANDED_BY_COMPOSE = Pattern.compile("(?s)[^=]*+=(?!').*\\$[{$A-Za-z_].*");

    /**
     * The short form is not normalized, because its file is parsed as by {@code docker stack deploy}, whereas a
     * long-form entry is parsed as by Compose.
     */
    static final ValueSyntax SYNTAX =
            CommonSyntaxes
                    .list((value, context) -> (value.isMapping() ? FILE : CommonSyntaxes.PATH).read(value, context));

    private EnvironmentKeys() {}

    /**
     * Returns the service with the values from its files and from the shell merged in, and with the file keys removed.
     */
    static YamlValue resolve(YamlValue service, ReadContext context) {
        YamlValue variables =
                CommonSyntaxes.KEY_VALUES.merge(read(service.get("env_file"), context), service.get("environment"));
        YamlValue labels = CommonSyntaxes.KEY_VALUES.merge(
                read(service.get("label_file").mapItems(file -> file.toMapping("path")), context),
                service.get("labels"));
        return service.without("env_file").without("label_file").withUnlessEmpty("labels", labels).withUnlessEmpty(
                "environment", resolveVariables(variables, context));
    }

    /** Gives the variables without a value that of the shell, or else removes them. */
    static YamlValue resolveVariables(YamlValue variables, ReadContext context) {
        return variables.mapEntries((key, value) -> resolveVariable(key, value, context)).filter(YamlValue::isPresent);
    }

    /**
     * Removes the earlier service's variables that the later service's env files set. As in Docker, the
     * {@code env_file} of a later compose file overrides the {@code environment} of an earlier one.
     */
    static YamlValue removeOverridden(YamlValue earlier, YamlValue later, ReadContext context) {
        if (!context.interpolates() || !earlier.has("environment") || !later.has("env_file")) {
            return earlier;
        }
        Map<String, YamlValue> retained = new LinkedHashMap<>(earlier.get("environment").entries());
        retained.keySet().removeAll(read(later.get("env_file"), context).entries().keySet());
        return earlier.with("environment", earlier.get("environment").withContent(retained));
    }

    private static YamlValue resolveVariable(String key, YamlValue value, ReadContext context) {
        if (key.isEmpty() || key.contains("=")) {
            throw new SourceLocation(value.location().file(), value.location().line())
                    .error("expected KEY: VALUE, or - KEY=VALUE");
        }
        Optional<String> inherited = context.variable(key);
        if (!value.isPresent()) {
            context.budget().charge(value.location(), 0, inherited.orElse("").length());
            return inherited.map(value::withContent).orElse(value);
        }
        if (value.text().isEmpty() && !inherited.orElse("").isEmpty()) {
            context.warnings().add(value.location(),
                    key + " stays empty, although that variable is set: to take its value, write the name alone");
        }
        return value;
    }

    private static YamlValue read(YamlValue files, ReadContext context) {
        Map<String, YamlValue> variables = new LinkedHashMap<>();
        for (YamlValue file : files.items()) {
            YamlValue options = file.toMapping("path");
            Path path = context.resolvePath(options.getRequired("path"));
            if (!options.get("required").text().equals("false") || Files.exists(path)) {
                variables.putAll(read(file, context.fileSystem().displayName(path),
                        context.fileSystem().readText(path, file.location()), context));
            }
        }
        return files.withContent(variables);
    }

    private static Map<String, YamlValue> read(YamlValue file, String name, String text, ReadContext context) {
        if (file.isScalar() || file.has("format")) {
            try {
                return readVerbatim(file, name, EnvFile.parse(text), context);
            } catch (EnvFile.InvalidLineException e) {
                // For the short form, fall back to Compose's syntax: a file that Docker's stacks reject can only be
                // intended for Compose.
                if (file.isMapping()) {
                    throw new SourceLocation(name, e.line()).error("expected " + e.getMessage());
                }
            }
        }
        Map<String, YamlValue> variables = new LinkedHashMap<>();
        Map<String, String> values = new LinkedHashMap<>();
        DotEnv.read(name, text, context, values);
        values.forEach((key, value) -> variables.put(key, file.withContent(value)));
        return variables;
    }

    private static Map<String, YamlValue> readVerbatim(YamlValue file, String name, List<EnvFile.Entry> entries,
            ReadContext context) {
        context.budget().charge(file.location(), entries.size(), 0);
        if (file.isScalar()) {
            firstMatch(name, entries, STRIPPED_BY_COMPOSE).ifPresent(line -> context.warnings().add(line,
                    "quotes, comments and trailing spaces are part of the value, as with docker stack deploy:"
                            + " to strip them, write \"- path: FILE\" under env_file"));
            firstMatch(name, entries, EXPANDED_BY_COMPOSE).ifPresent(line -> context.warnings().add(line,
                    "$ is part of the value, as with docker stack deploy: to expand variables as Compose does,"
                            + " write \"- path: FILE\" under env_file"));
        }
        return CommonSyntaxes
                .parseKeyValues(
                        file.withContent(entries.stream().map(entry -> file.withContent(entry.text())).toList()))
                .entries();
    }

    private static Optional<SourceLocation> firstMatch(String file, List<EnvFile.Entry> entries, Pattern pattern) {
        return entries.stream().filter(entry -> pattern.matcher(entry.text()).matches()).findFirst()
                .map(entry -> new SourceLocation(file, entry.line()));
    }
}

package dev.mure.compose;

import dev.mure.docker.EnvFile;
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
            new KeyTable().key("path", CommonSyntaxes.PATH).key("required", CommonSyntaxes.TRUTH).key("format", CommonSyntaxes.word("raw"));
    /** Matches entries with quotes, a comment or trailing whitespace, which Compose would strip from the value. */
    private static final Pattern DECORATED = Pattern.compile("(?s)[^=]*+=(\".*\"|'.*'|.* #.*|.*\\h)");

    /**
     * The short form is not normalized, because its file is parsed as by {@code docker stack deploy}, whereas a
     * long-form entry is parsed as by Compose.
     */
    static final ValueSyntax FILES =
            CommonSyntaxes.list((value, source) -> (value.isMapping() ? FILE : CommonSyntaxes.PATH).read(value, source));

    private EnvironmentKeys() {}

    /**
     * Returns the service with the values from its files and from the shell merged in, and with the file keys removed.
     */
    static YamlValue resolved(YamlValue service, ReadContext source) {
        YamlValue variables = CommonSyntaxes.PAIRS.merge(read(service.get("env_file"), source), service.get("environment"));
        YamlValue labels = CommonSyntaxes.PAIRS.merge(read(service.get("label_file").mapItems(file -> file.orUnder("path")), source),
                service.get("labels"));
        return service.without("env_file").without("label_file").withAny("labels", labels).withAny("environment",
                variables.mapEntries((key, value) -> variable(key, value, source)).filter(YamlValue::isGiven));
    }

    /**
     * Removes the earlier service's variables that the later service's env files set. As in Docker, the
     * {@code env_file} of a later compose file overrides the {@code environment} of an earlier one.
     */
    static YamlValue yielding(YamlValue earlier, YamlValue later, ReadContext source) {
        if (!source.interpolates() || !earlier.has("environment") || !later.has("env_file")) {
            return earlier;
        }
        Map<String, YamlValue> kept = new LinkedHashMap<>(earlier.get("environment").entries());
        kept.keySet().removeAll(read(later.get("env_file"), source).entries().keySet());
        return earlier.with("environment", earlier.get("environment").as(kept));
    }

    private static YamlValue variable(String key, YamlValue value, ReadContext source) {
        if (key.isEmpty() || key.contains("=")) {
            throw new SourceLocation(value.place().file(), value.place().line()).fault("expected KEY: VALUE, or - KEY=VALUE");
        }
        Optional<String> outer = source.variable(key);
        if (!value.isGiven()) {
            source.budget().spend(value.place(), 0, outer.orElse("").length());
            return outer.map(value::as).orElse(value);
        }
        if (value.text().isEmpty() && !outer.orElse("").isEmpty()) {
            source.warnings().add(value.place(),
                    key + " stays empty, although that variable is set: to take its value, write the name alone");
        }
        return value;
    }

    private static YamlValue read(YamlValue files, ReadContext source) {
        Map<String, YamlValue> variables = new LinkedHashMap<>();
        for (YamlValue file : files.items()) {
            YamlValue options = file.orUnder("path");
            Path path = source.path(options.required("path"));
            if (!options.get("required").text().equals("false") || Files.exists(path)) {
                variables.putAll(read(file, source.disk().name(path), source.disk().text(path, file.place()), source));
            }
        }
        return files.as(variables);
    }

    private static Map<String, YamlValue> read(YamlValue file, String name, String text, ReadContext source) {
        if (file.isText() || file.has("format")) {
            try {
                return asWritten(file, name, EnvFile.parse(text), source);
            } catch (EnvFile.InvalidLineException e) {
                // For the short form, fall back to Compose's syntax: a file that Docker's stacks reject can only be
                // intended for Compose.
                if (file.isMapping()) {
                    throw new SourceLocation(name, e.line()).fault("expected " + e.getMessage());
                }
            }
        }
        Map<String, YamlValue> variables = new LinkedHashMap<>();
        Map<String, String> values = new LinkedHashMap<>();
        DotEnv.read(name, text, source, values);
        values.forEach((key, value) -> variables.put(key, file.as(value)));
        return variables;
    }

    private static Map<String, YamlValue> asWritten(YamlValue file, String name, List<EnvFile.Entry> entries, ReadContext source) {
        source.budget().spend(file.place(), entries.size(), 0);
        entries.stream().filter(entry -> file.isText() && DECORATED.matcher(entry.text()).matches()).findFirst()
                .ifPresent(entry -> source.warnings().add(new SourceLocation(name, entry.line()),
                        "quotes, comments and blanks at the end are part of the value, as with docker stack deploy: to have them taken off,"
                                + " write \"- path: FILE\" under env_file"));
        return CommonSyntaxes.pairs(file.as(entries.stream().map(entry -> file.as(entry.text())).toList())).entries();
    }
}

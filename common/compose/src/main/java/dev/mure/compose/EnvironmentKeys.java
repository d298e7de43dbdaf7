package dev.mure.compose;

import dev.mure.docker.EnvFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** A service's {@code environment}, {@code env_file} and {@code label_file}. */
final class EnvironmentKeys {
    private static final KeyTable FILE =
            new KeyTable().key("path", CommonSyntaxes.PATH).key("required", CommonSyntaxes.TRUTH).key("format", CommonSyntaxes.word("raw"));
    /** What Compose would not count as part of the value. */
    private static final Pattern DECORATED = Pattern.compile("(?s)[^=]*+=(\".*\"|'.*'|.* #.*|.*\\h)");

    /** The short form stays, for it is read as Docker's stacks read it, and the long one as Compose does. */
    static final ValueSyntax FILES =
            CommonSyntaxes.list((value, source) -> (value.isMapping() ? FILE : CommonSyntaxes.PATH).read(value, source));

    private EnvironmentKeys() {}

    /** The service with what its files and the shell have, and without the keys that name files. */
    static YamlValue resolved(YamlValue service, ReadContext source) {
        YamlValue variables = CommonSyntaxes.PAIRS.merge(read(service.get("env_file"), source), service.get("environment"));
        YamlValue labels = CommonSyntaxes.PAIRS.merge(read(service.get("label_file").mapItems(file -> file.orUnder("path")), source),
                service.get("labels"));
        return service.without("env_file").without("label_file").withAny("labels", labels).withAny("environment",
                variables.mapEntries((key, value) -> variable(key, value, source)).filter(YamlValue::isGiven));
    }

    /** With Docker the {@code env_file} of a later compose file wins over the {@code environment} of an earlier one. */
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
                // Else it is one that Docker's stacks refuse, which can only be meant for Compose.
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

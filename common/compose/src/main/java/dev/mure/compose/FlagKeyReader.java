package dev.mure.compose;

import com.google.protobuf.Message;
import dev.mure.compose.FlagKeys.RejectedFlag;
import dev.mure.compose.yaml.ComposeException;
import dev.mure.compose.yaml.ErrorCollector;
import dev.mure.compose.yaml.InputQuoting;
import dev.mure.compose.yaml.Scalars;
import dev.mure.compose.yaml.YamlValue;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the flag keys of an {@code x-mure} mapping into a message. */
record FlagKeyReader(FlagKeys section) {
    /** Applies the flag keys to a message. Throws the errors of all keys together, after applying the valid ones. */
    void apply(YamlValue extension, Message.Builder message) {
        ErrorCollector errors = new ErrorCollector();
        extension.entries().forEach((name, value) -> {
            if (!section.isKey(name) && !section.nestedKeys().contains(name)) {
                errors.add(value.error("unknown key: " + suggest(name, value)));
            }
        });
        Map<String, List<String>> accepted = new LinkedHashMap<>();
        Set<String> failedScopes = new HashSet<>();
        for (FlagKeys.Key key : section.keys()) {
            YamlValue value = section.valueOf(key, extension);
            try {
                List<String> texts = texts(key, value);
                if (!texts.isEmpty()) {
                    requireNotNested(key, extension);
                    accepted.put(key.name(), texts);
                    // The flags are parsed together, as on a command line. Adding one at a time finds the culprit.
                    section.parser().accept(accepted, message.clone());
                }
            } catch (ComposeException e) {
                failedScopes.add(section.scope(key));
                errors.add(e);
            } catch (RejectedFlag e) {
                accepted.remove(key.name());
                // A key that merely lacks an invalid one is no second error.
                if (failedScopes.add(section.scope(key)) || e.value() != null) {
                    errors.add(value.children().stream().filter(item -> item.text().strip().equals(e.value()))
                            .reduce((_, later) -> later).orElse(value).error(String.valueOf(e.getMessage())));
                }
            }
        }
        if (!accepted.isEmpty()) {
            section.parser().accept(accepted, message);
        }
        errors.throwIfAny();
    }

    private void requireNotNested(FlagKeys.Key key, YamlValue extension) {
        Optional<YamlValue> nested = ProblemLocator.valueAt(section.nestedPart(extension), key.field());
        if (nested.isPresent()) {
            throw conflict(extension.get(key.name()), MureExtension.KEY + '.' + key.field(), nested.get());
        }
    }

    static ComposeException conflict(YamlValue value, String otherKey, YamlValue other) {
        return value
                .error("conflicts with " + otherKey + " at " + other.location().fileAndLine()
                        + ": keep one of the two");
    }

    /** Returns the values of the flag. An empty string, such as the result of an unset variable, counts as absent. */
    private static List<String> texts(FlagKeys.Key key, YamlValue value) {
        List<String> texts = new ArrayList<>();
        for (YamlValue item : key.kind().takesList() && !value.isMapping() ? value.items() : List.of(value)) {
            if (item.isMapping()) {
                throw item.error("expected a value as --" + key.name() + " takes it, not KEY: VALUE:"
                        + " put it in quotes if it is one");
            }
            String text = item.text().strip();
            if (item.isUnquoted() && text.matches("[0-9][0-9_]*")) {
                text = text.replace("_", "");
            }
            if (!text.isEmpty()) {
                texts.add(switch (key.kind()) {
                    case BOOLEAN -> String.valueOf(Scalars.parseBoolean(item));
                    case BOOLEAN_OR_PATHS -> text.contains("/") ? text : String.valueOf(Scalars.parseBoolean(item));
                    case DURATION -> text.matches("[0-9.]+") ? text + 's' : text;
                    case TEXT, COMMA_SEPARATED, REPEATED -> text;
                });
            }
        }
        return key.kind() != FlagKeys.Kind.REPEATED && texts.size() > 1
                ? List.of(String.join(",", texts))
                : texts;
    }

    private String suggest(String name, YamlValue value) {
        String flag = name.replaceFirst("^--", "").replace('_', '-');
        if (section.composeKeys().containsKey(flag)) {
            return "use the Compose key " + section.composeKeys().get(flag) + ", outside " + MureExtension.KEY;
        }
        if (section.composeKeys().containsValue(name)) {
            return "it belongs outside " + MureExtension.KEY;
        }
        // Between braces, a comma ends a value, and its remainder becomes a key.
        String fallback = value.isPresent()
                ? "'mure help x-mure' lists the keys"
                : "if it is part of the value before it, put that value in quotes";
        return InputQuoting.suggest(flag, section.keys().stream().map(FlagKeys.Key::name).toList(),
                InputQuoting.suggest(name, section.nestedKeys(), fallback));
    }
}

package dev.mure.cli.command.stack;

import com.google.protobuf.Message;
import dev.mure.cli.command.FlagSpecs;
import dev.mure.cli.command.Flags;
import dev.mure.cli.command.service.flags.SpecFlags;
import dev.mure.cli.command.volume.BackupFlags;
import dev.mure.cli.process.CliEnvironment;
import dev.mure.cli.process.CliUsageException;
import dev.mure.compose.FlagKeys;
import dev.mure.spec.InvalidSpecException;
import dev.mure.v1.BackupPolicy;
import dev.mure.v1.ServiceSpec;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * The flags of a command that are keys of {@code x-mure} in one section of a compose file. Reading, exporting, the
 * reference page and the JSON Schema all follow from {@link #all}.
 *
 * @param section a top-level key, such as {@code services}
 * @param command the command that has the flags, such as {@code service create}
 * @param declared declares the flags
 * @param fields the path of the field that a flag sets, for each flag that is a key; a flag follows those it requires
 * @param formatters see {@link FlagKeys.Key#formatter}; by flag
 * @param composeKeys the Compose keys of the command's other flags
 * @param nestedKeys the other keys that {@code x-mure} takes in this section
 * @param parser the function with which the command applies the flags
 */
public record ExtensionTable(String section, String command, CommandSpec declared, Map<String, String> fields,
        Map<String, Function<Object, String>> formatters, Map<String, String> composeKeys, List<String> nestedKeys,
        BiConsumer<Flags, Message.Builder> parser) {

    public ExtensionTable {
        // Picocli would otherwise treat the help texts, which contain percent signs, as format strings.
        declared.interpolateVariables(false);
    }

    public static List<ExtensionTable> all(CliEnvironment environment) {
        return List.of(services(environment), volumes());
    }

    /** Returns the keys as the reader and writer of compose files take them, by section. */
    static Map<String, FlagKeys> flagKeys(CliEnvironment environment) {
        Map<String, FlagKeys> sections = new HashMap<>();
        all(environment).forEach(table -> sections.put(table.section, table.toFlagKeys()));
        return sections;
    }

    /** A flag of a service is a key if Compose has none for its field. */
    private static ExtensionTable services(CliEnvironment environment) {
        Map<String, String> composeKeys = new HashMap<>(Map.of("--mode", "deploy.mode", "--env-file", "env_file",
                "--shm-size", "shm_size", "--no-healthcheck", "healthcheck.disable"));
        Map<String, String> fields = new LinkedHashMap<>();
        SpecFlags.fields().forEach((flag, field) -> FlagKeys.composeKeyOfService(field)
                .ifPresentOrElse(key -> composeKeys.put(flag, key), () -> fields.put(flag, field)));
        return new ExtensionTable("services", "service create",
                SpecFlags.declare(SpecFlags.declareLists(FlagSpecs.command(""))).build(), fields,
                SpecFlags.formatters(), composeKeys, FlagKeys.nestedKeysOfService(),
                (flags, spec) -> SpecFlags.applyToNew(flags, (ServiceSpec.Builder) spec, environment));
    }

    private static ExtensionTable volumes() {
        return new ExtensionTable("volumes", "volume update", BackupFlags.declare(FlagSpecs.command("")).build(),
                BackupFlags.fields(), Map.of(), Map.of(), List.of(),
                (flags, policy) -> {
                    try {
                        BackupFlags.set(flags, (BackupPolicy.Builder) policy);
                    } catch (InvalidSpecException e) {
                        // The location of the error names the key already.
                        throw new CliUsageException(e.text());
                    }
                });
    }

    /** Returns the flags that are keys. */
    public List<OptionSpec> options() {
        return fields.keySet().stream().map(declared::findOption).toList();
    }

    public static String keyOf(String flag) {
        return flag.substring("--".length());
    }

    /** True if the key takes a list as well as one value. */
    public static boolean takesList(OptionSpec option) {
        return kindOf(option).takesList();
    }

    private static FlagKeys.Kind kindOf(OptionSpec option) {
        if (option.isMultiValue()) {
            return FlagKeys.Kind.REPEATED;
        }
        if (!FlagSpecs.needsValue(option)) {
            return option.typeInfo().isBoolean() ? FlagKeys.Kind.BOOLEAN : FlagKeys.Kind.BOOLEAN_OR_PATHS;
        }
        return switch (option.paramLabel()) {
            case "DURATION" -> FlagKeys.Kind.DURATION;
            case "LIST" -> FlagKeys.Kind.COMMA_SEPARATED;
            default -> FlagKeys.Kind.TEXT;
        };
    }

    private FlagKeys toFlagKeys() {
        List<FlagKeys.Key> keys = new ArrayList<>();
        fields.forEach((flag, field) -> keys
                .add(new FlagKeys.Key(keyOf(flag), kindOf(declared.findOption(flag)), field, formatters.get(flag))));
        Map<String, String> others = new HashMap<>();
        composeKeys.forEach((flag, key) -> others.put(keyOf(flag), key));
        return new FlagKeys(keys, others, nestedKeys, this::parse);
    }

    private void parse(Map<String, List<String>> values, Message.Builder message) {
        Map<OptionSpec, List<String>> options = new HashMap<>();
        values.forEach((key, texts) -> options.put(declared.findOption("--" + key), texts));
        try {
            parser.accept(Flags.of(options), message);
        } catch (Flags.InvalidValue e) {
            throw new FlagKeys.RejectedFlag(e.value(), e.expected());
        } catch (CliUsageException e) {
            throw new FlagKeys.RejectedFlag(withKeysForFlags(e.getMessage()));
        }
    }

    /** Rewrites the help of a flag for its key. */
    public String helpOfKey(String help) {
        return withKeysForFlags(help).replace(FlagSpecs.REPEATABLE, "One value or a list.");
    }

    private String withKeysForFlags(String text) {
        String result = text;
        for (String flag : fields.keySet()) {
            result = result.replace(flag, keyOf(flag));
        }
        return result;
    }
}

package dev.mure.cli.command;

import dev.mure.cli.process.ExitCode;
import java.util.List;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/**
 * A concise builder for a command's flags. Values are declared as strings; {@link Flags} parses them, with Mure's own
 * error messages.
 */
public final class FlagSpecs {
    /** Ends the help of a repeatable flag. The help of the flag's key in a compose file has another sentence. */
    public static final String REPEATABLE = "May be repeated.";

    private final CommandSpec spec = CommandSpec.create();
    private String group = "";

    private FlagSpecs() {}

    /**
     * Starts the declaration of a command.
     *
     * @param synopsis the text after the command's name in the first line of its help
     * @param description one paragraph per element; the first is shown in command listings
     */
    public static FlagSpecs command(String synopsis, String... description) {
        FlagSpecs specs = new FlagSpecs();
        UsageMessageSpec usage = specs.spec.usageMessage();
        usage.description(description);
        usage.sortOptions(true);
        usage.abbreviateSynopsis(true);
        usage.customSynopsis(synopsis);
        specs.flag("-h", "--help", "Print this help.");
        return specs;
    }

    /**
     * Sets the help group of the flags that are declared from now on.
     *
     * @param heading for example {@code Container}; empty for the ungrouped flags, which are listed first
     */
    public FlagSpecs group(String heading) {
        group = heading;
        return this;
    }

    /** Adds a boolean flag. As in Docker, {@code --flag=false} is accepted. */
    public FlagSpecs flag(String name, String description) {
        return flag("", name, description);
    }

    public FlagSpecs flag(String shortName, String name, String description) {
        spec.addOption(optionBuilder(shortName, name).type(boolean.class).arity("0..1").fallbackValue("true")
                .hideParamSyntax(true).paramLabel("")
                .description(description).build());
        return this;
    }

    /** Adds a flag that is {@code true} by itself, and takes any other text after an equals sign. */
    public FlagSpecs flagOrValue(String name, String description) {
        spec.addOption(optionBuilder("", name).type(String.class).arity("0..1").paramLabel("")
                .preprocessor((arguments, _, _, info) -> {
                    // The next argument is not its value.
                    if (" ".equals(info.get("separator"))) {
                        arguments.push("true");
                    }
                    return false;
                }).description(description).build());
        return this;
    }

    /** True if the flag cannot stand by itself. */
    public static boolean needsValue(ArgSpec option) {
        return option.arity().min() > 0 || option.isPositional();
    }

    /** Adds {@code --plan}, and the flag that reports its result to scripts. */
    public FlagSpecs plan(String description) {
        return flag("--plan", description).flag("--exit-code",
                "With --plan, exit with " + ExitCode.WOULD_CHANGE.number() + " if anything would change.");
    }

    /** Adds a flag with a value. If it is repeated, the last value wins. */
    public FlagSpecs value(String name, String label, String description) {
        return value("", name, label, description);
    }

    public FlagSpecs value(String shortName, String name, String label, String description) {
        spec.addOption(
                optionBuilder(shortName, name).type(String.class).arity("1").paramLabel(label).description(description)
                        .build());
        return this;
    }

    /** Adds a repeatable flag. */
    public FlagSpecs list(String name, String label, String description) {
        return list("", name, label, description);
    }

    public FlagSpecs list(String shortName, String name, String label, String description) {
        spec.addOption(optionBuilder(shortName, name).type(List.class).auxiliaryTypes(String.class).arity("1")
                .paramLabel(label)
                .description(description).build());
        return this;
    }

    /**
     * Adds a flag that is hidden from help and completion, because it is accepted only in order to print a message
     * about it.
     */
    public FlagSpecs hidden(String name, boolean takesValue) {
        OptionSpec.Builder option = OptionSpec.builder(name).hidden(true);
        spec.addOption(takesValue
                ? option.type(String.class).arity("1").build()
                : option.type(boolean.class).arity("0..1").fallbackValue("true").build());
        return this;
    }

    /** Sets the aliases of the command. */
    public FlagSpecs aliases(String... names) {
        spec.aliases(names);
        return this;
    }

    /** Sets the help lines that follow the flags. */
    public FlagSpecs footer(String... lines) {
        spec.usageMessage().footer(lines);
        return this;
    }

    /** Treats everything after the first positional argument as positional, even if it resembles a flag. */
    public FlagSpecs stopAtFirstArgument() {
        spec.parser().stopAtPositional(true);
        return this;
    }

    public CommandSpec build() {
        spec.addPositional(
                PositionalParamSpec.builder().type(List.class).auxiliaryTypes(String.class).arity("0..*").hidden(true)
                        .paramLabel("ARG").build());
        return spec;
    }

    private OptionSpec.Builder optionBuilder(String shortName, String name) {
        OptionSpec.Builder option =
                shortName.isEmpty() ? OptionSpec.builder(name) : OptionSpec.builder(shortName, name);
        // The description key is otherwise unused, so it carries the group.
        return option.descriptionKey(group);
    }
}

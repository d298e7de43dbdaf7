package dev.mure.cli.command;

import dev.mure.cli.process.CliUsageException;
import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.Template;
import java.util.List;

/** Declares and applies the flags that all {@code inspect} commands share. */
public final class InspectFlags {
    private InspectFlags() {}

    /**
     * Adds {@code --format} and {@code --pretty}.
     *
     * @param example an example template for the command's help
     */
    public static FlagSpecs declare(FlagSpecs specs, String example) {
        return specs.value("-f", "--format", "FORMAT", "'json' or a template such as '" + example + "'.")
                .flag("--pretty", "Print in a human-readable format.");
    }

    /** Returns true if human-readable output is requested. */
    public static boolean isPretty(Flags flags) {
        if (flags.value("--format") != null && flags.isSet("--pretty")) {
            throw new CliUsageException("--format and --pretty can't be used together");
        }
        return flags.isSet("--pretty");
    }

    /**
     * Prints trees of maps and lists in the format selected by {@code --format}; by default as an indented JSON array.
     */
    public static void print(Invocation invocation, List<Object> documents) {
        String format = invocation.flags().value("--format");
        if (format == null || format.isEmpty()) {
            invocation.out().append(JsonTreeWriter.indented(documents)).append('\n');
            return;
        }
        if (format.equals("json")) {
            invocation.out().append(JsonTreeWriter.compact(documents)).append('\n');
            return;
        }
        try {
            Template template = Template.parse(format);
            for (Object document : documents) {
                invocation.out().append(template.render(document)).append('\n');
            }
        } catch (IllegalArgumentException e) {
            throw FormatFlags.invalidTemplate(e);
        }
    }
}

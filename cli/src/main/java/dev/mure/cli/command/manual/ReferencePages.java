package dev.mure.cli.command.manual;

import dev.mure.cli.command.stack.ExtensionTable;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders the Markdown pages of {@code docs/reference}: an index, one page per top-level command, and pages for exit
 * codes, variables, files and the keys of {@code x-mure}, with their JSON Schema. The pages in {@code details} are
 * written by hand; the index only links to them.
 */
final class ReferencePages {

    private static final String NOTICE =
            "<!-- Generated from the commands' help by `./mure reference docs/reference`. Edit the help, not this"
                    + " file. -->\n";
    /**
     * Matches text to format as code: anything that help puts in quotes, and flags, paths, variables, assignments and
     * templates.
     */
    private static final Pattern CODE_SPAN = Pattern.compile("(?<![\\w])'([^' ][^']*)'(?![\\w])"
            + "|(?<=^|[ (])((?:--[a-z]|[/$~]|[A-Z]+_[A-Z]|\\{\\{|[\\w.!-]+(?:=|://))(?:[^ ]*[^ .,;:)])?)");

    private final StringBuilder page = new StringBuilder();

    private ReferencePages(String title) {
        page.append("# ").append(title).append("\n\n").append(NOTICE);
    }

    /** Renders all pages, by file name. */
    static Map<String, String> of(CommandDescription root, List<ExtensionTable> extensions) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put("README.md", new ReferencePages("Reference").renderIndex(root));
        root.subcommands().forEach(command -> pages.put(command.simpleName() + ".md",
                new ReferencePages(command.name()).renderCommands(command)));
        pages.put("exit-codes.md", new ReferencePages("Exit codes").renderGlossaries(
                EnvironmentReference.exitCodes(root),
                "Scripts can rely on these codes. 'mure exec' exits with the code of the command that it ran."));
        pages.put("variables.md",
                new ReferencePages("Environment variables").renderGlossaries(EnvironmentReference.VARIABLES,
                        "Variables read by Mure's own programs. A flag takes precedence over a variable."));
        pages.put("files.md", new ReferencePages("Files, sockets and ports").renderGlossaries(
                EnvironmentReference.FILES_AND_PORTS,
                "Locations as installed by the packages. The services log to the journal: 'journalctl -u"
                        + " mure-manager -u mure-agent'."));
        pages.put("x-mure.md", new ReferencePages("Keys of x-mure").renderExtensions(extensions));
        pages.put(ExtensionSchema.FILE, ExtensionSchema.of(extensions));
        return pages;
    }

    private String renderExtensions(List<ExtensionTable> tables) {
        page.append("""

                In a [compose file](../compose-files.md#mures-own-settings-x-mure), each flag that Compose has no key for is a key under `x-mure`, and takes the flag's values.

                For completion in an editor, copy [x-mure.schema.json](x-mure.schema.json) into your project and map it to your files beside Compose's own schema; in VS Code:
                `"yaml.schemas": {"./x-mure.schema.json": "compose*.yml", "https://raw.githubusercontent.com/compose-spec/compose-spec/main/schema/compose-spec.json": "compose*.yml"}`.
                """);
        for (ExtensionTable table : tables) {
            page.append("\n## Under `").append(table.section()).append("`\n\nFlags of `mure ").append(table.command())
                    .append("`.\n");
            appendHeader("Key", "Default", "Meaning");
            for (OptionSpec option : table.options()) {
                FlagDescription flag = FlagDescription.of(option);
                appendRow("`" + ExtensionTable.keyOf(option.longestName()) + ": "
                        + (flag.label().isEmpty() ? "true" : flag.label()) + "`", toMarkdown(flag.defaultValue()),
                        toMarkdown(table.helpOfKey(flag.description())));
            }
        }
        return page.toString();
    }

    private String renderIndex(CommandDescription root) {
        page.append("""

                The commands below; [exit codes](exit-codes.md); [environment variables](variables.md); [files, sockets and ports](files.md); [keys of `x-mure`](x-mure.md).

                Exact rules, limits and corner cases: [services](details/service-details.md), [rolling updates](details/rollout-details.md), [stacks](details/stack-details.md), [compose keys](details/compose-keys.md),
                [placement](details/placement-details.md), [jobs](details/job-details.md), [logs](details/log-details.md), [volumes](details/volume-details.md), [backups](details/backup-details.md), [images](details/image-details.md), [domains](details/domain-details.md), [ports and networks](details/network-details.md),
                [Docker's API](details/docker-differences.md), [Mure's API](details/api-details.md), [metrics](details/metric-names.md), [the lab](details/lab-details.md), [upgrades](../../CHANGELOG.md).

                Every command takes `--help`, and `man mure` has them all. A flag without a value is off unless it is given, and can be given as
                `--flag=false`. Defaults are those of a new object: an `update` changes only the settings that you specify.
                """);
        appendCommandTable(root.subcommands(), "%s.md");
        page.append("\n## Global options\n");
        appendSynopsis(root);
        appendFlags(root);
        return page.toString();
    }

    private String renderCommands(CommandDescription topLevel) {
        appendCommand(topLevel);
        if (!topLevel.subcommands().isEmpty()) {
            appendCommandTable(topLevel.subcommands(), "#mure-" + topLevel.simpleName() + "-%s");
        }
        for (CommandDescription command : topLevel.descendants()) {
            page.append("\n## ").append(command.name()).append('\n');
            appendCommand(command);
        }
        return page.toString();
    }

    private void appendCommand(CommandDescription command) {
        appendSynopsis(command);
        appendParagraphs(command.description());
        if (!command.aliases().isEmpty()) {
            page.append("\nAlso called `").append(String.join("`, `", command.aliases())).append("`.\n");
        }
        appendFlags(command);
        appendParagraphs(command.footer());
    }

    private void appendSynopsis(CommandDescription command) {
        page.append("\n```\n").append(command.synopsis()).append("\n```\n");
    }

    /**
     * Appends a table of commands.
     *
     * @param link the link template, with {@code %s} for a command's simple name
     */
    private void appendCommandTable(List<CommandDescription> commands, String link) {
        appendHeader("Command", "Description");
        commands.forEach(
                command -> appendRow("[`" + command.name() + "`](" + link.replace("%s", command.simpleName()) + ")",
                        toMarkdown(command.summary())));
    }

    private void appendFlags(CommandDescription command) {
        command.flags().forEach((heading, flags) -> {
            if (!heading.isEmpty()) {
                page.append("\n**").append(heading).append("**\n");
            }
            appendHeader("Flag", "Default", "Meaning");
            flags.forEach(flag -> appendRow("`" + flag.usage() + "`", toMarkdown(flag.defaultValue()),
                    toMarkdown(flag.description())));
        });
    }

    private String renderGlossaries(List<Glossary> glossaries, String introduction) {
        appendParagraphs(List.of(introduction));
        for (Glossary glossary : glossaries) {
            page.append("\n## ").append(glossary.title()).append('\n');
            appendHeader(glossary.kind(), "Meaning");
            glossary.entries().forEach(entry -> appendRow("`" + entry.name() + "`", toMarkdown(entry.description())));
        }
        return page.toString();
    }

    private void appendParagraphs(List<String> lines) {
        boolean inExample = false;
        for (String line : lines) {
            boolean example = line.startsWith(" ");
            page.append(example && inExample ? "" : "\n").append(example ? "    " + line.strip() : toMarkdown(line))
                    .append('\n');
            inExample = example;
        }
    }

    private void appendHeader(String... columns) {
        page.append('\n');
        appendRow(columns);
        page.append("|---".repeat(columns.length)).append("|\n");
    }

    private void appendRow(String... cells) {
        Stream.of(cells).forEach(cell -> page.append("| ").append(cell.replace("|", "\\|")).append(' '));
        page.append("|\n");
    }

    /** Converts plain text to Markdown. */
    static String toMarkdown(String text) {
        StringBuilder markdown = new StringBuilder();
        Matcher matcher = CODE_SPAN.matcher(text);
        int position = 0;
        while (matcher.find()) {
            markdown.append(escape(text.substring(position, matcher.start()))).append('`')
                    .append(matcher.group(1) != null ? matcher.group(1) : matcher.group(2)).append('`');
            position = matcher.end();
        }
        return markdown.append(escape(text.substring(position))).toString();
    }

    private static String escape(String text) {
        return text.replaceAll("[*<\\\\]", "\\\\$0");
    }
}

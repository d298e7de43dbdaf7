package dev.mure.cli.command.manual;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Renders the Markdown pages of {@code docs/reference}: an index, one page per top-level command, and pages for exit
 * codes, variables and files.
 */
final class ReferencePages {

    private static final String NOTICE =
            "<!-- Made of the commands' own help by `./mure reference docs/reference`. Change that, not this file. -->\n";
    /**
     * Matches text to format as code: anything that help puts in quotes, and flags, paths, variables, assignments and
     * templates.
     */
    private static final Pattern TYPED = Pattern.compile("(?<![\\w])'([^' ][^']*)'(?![\\w])"
            + "|(?<=^|[ (])((?:--[a-z]|[/$~]|[A-Z]+_[A-Z]|\\{\\{|[\\w.!-]+(?:=|://))(?:[^ ]*[^ .,;:)])?)");

    private final StringBuilder page = new StringBuilder();

    private ReferencePages(String title) {
        page.append("# ").append(title).append("\n\n").append(NOTICE);
    }

    /** Renders all pages, by file name. */
    static Map<String, String> of(CommandDescription root) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put("README.md", new ReferencePages("Reference").index(root));
        root.commands().forEach(command -> pages.put(command.word() + ".md",
                new ReferencePages(command.name()).commands(command)));
        pages.put("exit-codes.md", new ReferencePages("Exit codes").glossaries(EnvironmentReference.exitCodes(root),
                "Scripts can rest on these numbers. 'mure exec' ends with the code of the command that it ran."));
        pages.put("variables.md", new ReferencePages("Environment variables").glossaries(EnvironmentReference.VARIABLES,
                "What Mure's own programs read. A flag goes before a variable."));
        pages.put("files.md", new ReferencePages("Files, sockets and ports").glossaries(EnvironmentReference.PLACES,
                "As the packages have them. The services log to the journal: 'journalctl -u mure-manager -u mure-agent'."));
        return pages;
    }

    private String index(CommandDescription root) {
        page.append("""

                The commands below; [exit codes](exit-codes.md); [environment variables](variables.md); [files, sockets and ports](files.md).

                Every command takes `--help`, and `man mure` has them all. A flag without a value is off unless it is given, and can be given as
                `--flag=false`. Defaults are those of a new object: an `update` leaves alone what it is not told to change.
                """);
        list(root.commands(), "%s.md");
        page.append("\n## Global options\n");
        synopsis(root);
        flags(root);
        return page.toString();
    }

    private String commands(CommandDescription first) {
        command(first);
        if (!first.commands().isEmpty()) {
            list(first.commands(), "#mure-" + first.word() + "-%s");
        }
        for (CommandDescription command : first.descendants()) {
            page.append("\n## ").append(command.name()).append('\n');
            command(command);
        }
        return page.toString();
    }

    private void command(CommandDescription command) {
        synopsis(command);
        paragraphs(command.description());
        if (!command.aliases().isEmpty()) {
            page.append("\nAlso called `").append(String.join("`, `", command.aliases())).append("`.\n");
        }
        flags(command);
        paragraphs(command.footer());
    }

    private void synopsis(CommandDescription command) {
        page.append("\n```\n").append(command.synopsis()).append("\n```\n");
    }

    /**
     * Appends a table of commands.
     *
     * @param link the link template, with {@code %s} for a command's simple name
     */
    private void list(List<CommandDescription> commands, String link) {
        head("Command", "What it does");
        commands.forEach(command -> row("[`" + command.name() + "`](" + link.replace("%s", command.word()) + ")",
                marked(command.summary())));
    }

    private void flags(CommandDescription command) {
        command.flags().forEach((heading, flags) -> {
            if (!heading.isEmpty()) {
                page.append("\n**").append(heading).append("**\n");
            }
            head("Flag", "Default", "Meaning");
            flags.forEach(flag -> row("`" + flag.usage() + "`", marked(flag.byDefault()), marked(flag.meaning())));
        });
    }

    private String glossaries(List<Glossary> glossaries, String introduction) {
        paragraphs(List.of(introduction));
        for (Glossary glossary : glossaries) {
            page.append("\n## ").append(glossary.title()).append('\n');
            head(glossary.kind(), "Meaning");
            glossary.entries().forEach(entry -> row("`" + entry.name() + "`", marked(entry.meaning())));
        }
        return page.toString();
    }

    private void paragraphs(List<String> lines) {
        boolean inExample = false;
        for (String line : lines) {
            boolean example = line.startsWith(" ");
            page.append(example && inExample ? "" : "\n").append(example ? "    " + line.strip() : marked(line))
                    .append('\n');
            inExample = example;
        }
    }

    private void head(String... columns) {
        page.append('\n');
        row(columns);
        page.append("|---".repeat(columns.length)).append("|\n");
    }

    private void row(String... cells) {
        Stream.of(cells).forEach(cell -> page.append("| ").append(cell.replace("|", "\\|")).append(' '));
        page.append("|\n");
    }

    /** Converts plain text to Markdown. */
    static String marked(String text) {
        StringBuilder marked = new StringBuilder();
        Matcher typed = TYPED.matcher(text);
        int done = 0;
        while (typed.find()) {
            marked.append(escaped(text.substring(done, typed.start()))).append('`')
                    .append(typed.group(1) != null ? typed.group(1) : typed.group(2)).append('`');
            done = typed.end();
        }
        return marked.append(escaped(text.substring(done))).toString();
    }

    private static String escaped(String text) {
        return text.replaceAll("[*<\\\\]", "\\\\$0");
    }
}

package dev.mure.cli.command.manual;

import dev.mure.features.MureVersion;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine;

/** Renders a command and all its subcommands in man(7) format. */
public final class ManPage {

    private final StringBuilder page = new StringBuilder();

    private ManPage(CommandDescription command, String summary) {
        page.append(".TH ").append(escaped(name(command).toUpperCase(Locale.ROOT))).append(" 1 \"\" \"mure ")
                .append(MureVersion.OWN).append("\"\n.SH NAME\n");
        text(name(command) + " - " + summary);
        section("SYNOPSIS");
        text(command.synopsis());
        section("DESCRIPTION");
        command(command);
        if (!command.commands().isEmpty()) {
            section("COMMANDS");
        }
        for (CommandDescription below : command.descendants()) {
            page.append(".SS ").append(escaped(below.synopsis())).append('\n');
            command(below);
        }
    }

    /** Renders {@code mure(1)}, which covers all commands. */
    public static String ofAll(CommandLine commands) {
        CommandDescription root = new CommandDescription(commands);
        ManPage all = new ManPage(root, "cluster manager for containers");
        all.glossaries("EXIT STATUS", EnvironmentReference.exitCodes(root));
        all.glossaries("ENVIRONMENT", EnvironmentReference.VARIABLES);
        all.glossaries("FILES", EnvironmentReference.PLACES);
        return all.ending("'mure help topics' lists the pages of the manual.");
    }

    /** Renders {@code mure(1)} and one page per top-level command, by file name. */
    static Map<String, String> of(CommandDescription root) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put(name(root) + ".1", ofAll(root.line()));
        for (CommandDescription command : root.commands()) {
            ManPage one = new ManPage(command, command.summary());
            if (!command.exitCodes().isEmpty()) {
                one.section("EXIT STATUS");
                command.exitCodes().forEach(one::term);
            }
            pages.put(name(command) + ".1",
                    one.ending("mure(1); 'mure help on-call' says what to do in an emergency."));
        }
        return pages;
    }

    private static String name(CommandDescription command) {
        return command.name().replace(' ', '-');
    }

    private void command(CommandDescription command) {
        paragraphs(command.description());
        command.flags().forEach((heading, flags) -> {
            if (!heading.isEmpty()) {
                paragraphs(List.of(heading + ":"));
            }
            flags.forEach(flag -> term(String.join(", ", flag.names()), flag.label(),
                    flag.meaning() + (flag.byDefault().isEmpty() ? "" : " Default: " + flag.byDefault() + ".")));
        });
        paragraphs(command.footer());
    }

    private void glossaries(String title, List<Glossary> glossaries) {
        section(title);
        for (Glossary glossary : glossaries) {
            page.append(".SS ").append(escaped(glossary.title())).append('\n');
            glossary.entries().forEach(entry -> term(entry.name(), entry.meaning()));
        }
    }

    private String ending(String seeAlso) {
        section("SEE ALSO");
        text(seeAlso);
        return page.toString();
    }

    private void section(String title) {
        page.append(".SH ").append(title).append('\n');
    }

    private void term(String name, String meaning) {
        term(name, "", meaning);
    }

    private void term(String name, String value, String meaning) {
        page.append(".TP\n\\fB").append(escaped(name)).append("\\fR")
                .append(value.isEmpty() ? "" : " \\fI" + escaped(value) + "\\fR").append('\n');
        text(meaning);
    }

    private void paragraphs(List<String> lines) {
        for (String line : lines) {
            // In roff, a line that begins with a space starts a new line by itself.
            page.append(line.startsWith(" ") ? "" : ".PP\n");
            text(line);
        }
    }

    private void text(String line) {
        page.append(escaped(line)).append('\n');
    }

    /**
     * Escapes text for roff: a dot or quote at the start of a line would be a request, and a plain hyphen may be
     * rendered as a typographic one.
     */
    private static String escaped(String text) {
        String plain = text.replace("\\", "\\e").replace("-", "\\-");
        return plain.startsWith(".") || plain.startsWith("'") ? "\\&" + plain : plain;
    }
}

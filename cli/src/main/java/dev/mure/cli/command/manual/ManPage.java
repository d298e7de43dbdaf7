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
        page.append(".TH ").append(escape(pageName(command).toUpperCase(Locale.ROOT))).append(" 1 \"\" \"mure ")
                .append(MureVersion.CURRENT).append("\"\n.SH NAME\n");
        appendText(pageName(command) + " - " + summary);
        appendSection("SYNOPSIS");
        appendText(command.synopsis());
        appendSection("DESCRIPTION");
        appendCommand(command);
        if (!command.subcommands().isEmpty()) {
            appendSection("COMMANDS");
        }
        for (CommandDescription subcommand : command.descendants()) {
            page.append(".SS ").append(escape(subcommand.synopsis())).append('\n');
            appendCommand(subcommand);
        }
    }

    /** Renders {@code mure(1)}, which covers all commands. */
    public static String mainPage(CommandLine commands) {
        CommandDescription root = new CommandDescription(commands);
        ManPage mainPage = new ManPage(root, "cluster manager for containers");
        mainPage.appendGlossaries("EXIT STATUS", EnvironmentReference.exitCodes(root));
        mainPage.appendGlossaries("ENVIRONMENT", EnvironmentReference.VARIABLES);
        mainPage.appendGlossaries("FILES", EnvironmentReference.FILES_AND_PORTS);
        return mainPage.finish("'mure help topics' lists the pages of the manual.");
    }

    /** Renders {@code mure(1)} and one page per top-level command, by file name. */
    static Map<String, String> of(CommandDescription root) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put(pageName(root) + ".1", mainPage(root.commandLine()));
        for (CommandDescription command : root.subcommands()) {
            ManPage commandPage = new ManPage(command, command.summary());
            if (!command.exitCodes().isEmpty()) {
                commandPage.appendSection("EXIT STATUS");
                command.exitCodes().forEach(commandPage::appendTerm);
            }
            pages.put(pageName(command) + ".1",
                    commandPage.finish("mure(1); 'mure help on-call' says what to do in an emergency."));
        }
        return pages;
    }

    private static String pageName(CommandDescription command) {
        return command.name().replace(' ', '-');
    }

    private void appendCommand(CommandDescription command) {
        appendParagraphs(command.description());
        command.flags().forEach((heading, flags) -> {
            if (!heading.isEmpty()) {
                appendParagraphs(List.of(heading + ":"));
            }
            flags.forEach(flag -> appendTerm(String.join(", ", flag.names()), flag.label(),
                    flag.description()
                            + (flag.defaultValue().isEmpty() ? "" : " Default: " + flag.defaultValue() + ".")));
        });
        appendParagraphs(command.footer());
    }

    private void appendGlossaries(String title, List<Glossary> glossaries) {
        appendSection(title);
        for (Glossary glossary : glossaries) {
            page.append(".SS ").append(escape(glossary.title())).append('\n');
            glossary.entries().forEach(entry -> appendTerm(entry.name(), entry.description()));
        }
    }

    private String finish(String seeAlso) {
        appendSection("SEE ALSO");
        appendText(seeAlso);
        return page.toString();
    }

    private void appendSection(String title) {
        page.append(".SH ").append(title).append('\n');
    }

    private void appendTerm(String name, String description) {
        appendTerm(name, "", description);
    }

    private void appendTerm(String name, String value, String description) {
        page.append(".TP\n\\fB").append(escape(name)).append("\\fR")
                .append(value.isEmpty() ? "" : " \\fI" + escape(value) + "\\fR").append('\n');
        appendText(description);
    }

    private void appendParagraphs(List<String> lines) {
        for (String line : lines) {
            // In roff, a line that begins with a space starts a new line by itself.
            page.append(line.startsWith(" ") ? "" : ".PP\n");
            appendText(line);
        }
    }

    private void appendText(String line) {
        page.append(escape(line)).append('\n');
    }

    /**
     * Escapes text for roff: a dot or quote at the start of a line would be a request, and a plain hyphen may be
     * rendered as a typographic one.
     */
    private static String escape(String text) {
        String plain = text.replace("\\", "\\e").replace("-", "\\-");
        return plain.startsWith(".") || plain.startsWith("'") ? "\\&" + plain : plain;
    }
}

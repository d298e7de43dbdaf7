package dev.mure.cli.command.manual;

import java.util.List;

/**
 * Things of one kind with what they mean: a table in the reference, a list in a man page.
 *
 * @param kind what one of them is called
 */
record Glossary(String title, String kind, List<Entry> entries) {

    /** @param name as it is typed */
    record Entry(String name, String meaning) {}

    Glossary(String title, String kind, Entry... entries) {
        this(title, kind, List.of(entries));
    }
}

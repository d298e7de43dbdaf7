package dev.mure.cli.command.manual;

import java.util.List;

/**
 * A list of terms of one kind with their descriptions: a table in the reference, a list in a man page.
 *
 * @param kind the singular name of the kind, used as the column heading
 */
record Glossary(String title, String kind, List<Entry> entries) {

    /**
     * A term and its description.
     *
     * @param name the term as it is typed
     */
    record Entry(String name, String description) {}

    Glossary(String title, String kind, Entry... entries) {
        this(title, kind, List.of(entries));
    }
}

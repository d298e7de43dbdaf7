package dev.mure.cli.command;

import java.util.List;

import org.jspecify.annotations.Nullable;

/** A group of subcommands: a noun with its verbs. */
public interface CommandGroup {

    /** Returns the one-line description for help. */
    String description();

    /** Returns the verbs in the order in which help lists them, without aliases. */
    List<String> verbs();

    /** Returns the verb with this name or alias; null if there is none. */
    @Nullable Command verb(String name);
}

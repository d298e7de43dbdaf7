package dev.mure.cli.command.importing.plan;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The errors, risks and notes that the user must see before anything moves: one line each, without duplicates. */
public final class PlanFindings {

    private final Set<String> errors = new LinkedHashSet<>();
    private final Set<String> risks = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();

    /** Adds a problem that blocks the run until it is fixed. */
    public void addError(String line) {
        errors.add(line);
    }

    /** Adds a problem that blocks the run until it is fixed or accepted with {@code --force}. */
    void addRisk(String line) {
        risks.add(line);
    }

    public void addNote(String line) {
        notes.add(line);
    }

    /** Returns the findings that block the run. */
    public List<String> blockers(boolean forced) {
        return Stream.concat(errors.stream(),
                risks.stream().filter(_ -> !forced).map(risk -> risk + " (--force accepts that)")).toList();
    }

    /** Returns the findings that do not block the run. */
    public List<String> notes(boolean forced) {
        return Stream.concat(risks.stream().filter(_ -> forced), notes.stream()).toList();
    }
}

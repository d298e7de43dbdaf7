package dev.mure.cli.command.importing.plan;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** What a user has to know before anything moves: one line each, and each once. */
public final class PlanFindings {

    private final Set<String> obstacles = new LinkedHashSet<>();
    private final Set<String> risks = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();

    /** Nothing moves until it is mended. */
    public void obstacle(String line) {
        obstacles.add(line);
    }

    /** Nothing moves until it is mended or accepted. */
    void risk(String line) {
        risks.add(line);
    }

    public void note(String line) {
        notes.add(line);
    }

    /** What keeps everything where it is. */
    public List<String> blockers(boolean forced) {
        return Stream.concat(obstacles.stream(),
                risks.stream().filter(_ -> !forced).map(risk -> risk + " (--force accepts that)")).toList();
    }

    /** The rest. */
    public List<String> notes(boolean forced) {
        return Stream.concat(risks.stream().filter(_ -> forced), notes.stream()).toList();
    }
}

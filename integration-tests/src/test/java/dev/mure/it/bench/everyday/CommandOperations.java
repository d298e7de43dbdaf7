package dev.mure.it.bench.everyday;

final class CommandOperations {

    private CommandOperations() {}

    static void measure(Report report) {
        report.json().addProperty("measured", "nothing");
    }
}

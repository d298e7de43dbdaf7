package dev.mure.it.bench.everyday;

final class LogOperations {

    private LogOperations() {}

    static void measure(Report report) {
        report.json().addProperty("measured", "nothing");
    }
}

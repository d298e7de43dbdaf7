package dev.mure.it.bench.everyday;

final class StreamOperations {

    private StreamOperations() {}

    static void measure(Report report) {
        report.json().addProperty("measured", "nothing");
    }
}

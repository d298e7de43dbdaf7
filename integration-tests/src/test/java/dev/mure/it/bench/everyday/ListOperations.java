package dev.mure.it.bench.everyday;

final class ListOperations {

    private ListOperations() {}

    static void measure(Report report) {
        report.json().addProperty("measured", "nothing");
    }
}

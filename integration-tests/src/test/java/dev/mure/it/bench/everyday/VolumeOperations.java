package dev.mure.it.bench.everyday;

final class VolumeOperations {

    private VolumeOperations() {}

    static void measure(Report report) {
        report.json().addProperty("measured", "nothing");
    }
}

package dev.mure.it.bench.everyday;

import java.util.Map;

/**
 * What one run of an operation took.
 *
 * @param cpuSeconds the CPU time of the command and of each daemon, by name
 * @param peakMegabytes the sum of the peaks of resident memory of the command's largest process and of the daemons
 * @param result the command's standard output, or whatever else must be equal for all contenders
 */
record Cost(double seconds, Map<String, Double> cpuSeconds, long peakMegabytes, String result) {

    double totalCpuSeconds() {
        return cpuSeconds.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    Cost withResult(String otherResult) {
        return new Cost(seconds, cpuSeconds, peakMegabytes, otherResult);
    }
}

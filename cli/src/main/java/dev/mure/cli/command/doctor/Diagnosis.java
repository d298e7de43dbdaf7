package dev.mure.cli.command.doctor;

/**
 * The result of one check.
 *
 * @param remedy the action that fixes the problem; empty if the check passed
 */
record Diagnosis(String subject, String words, String cure) {

    static Diagnosis well(String subject, String words) {
        return new Diagnosis(subject, words, "");
    }

    boolean isWell() {
        return cure.isEmpty();
    }
}

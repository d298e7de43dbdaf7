package dev.mure.cli.command.doctor;

/**
 * The result of one check.
 *
 * @param remedy the action that fixes the problem; empty if the check passed
 */
record Diagnosis(String subject, String message, String remedy) {

    static Diagnosis ok(String subject, String message) {
        return new Diagnosis(subject, message, "");
    }

    boolean isOk() {
        return remedy.isEmpty();
    }
}

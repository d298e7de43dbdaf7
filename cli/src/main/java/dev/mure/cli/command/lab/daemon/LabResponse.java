package dev.mure.cli.command.lab.daemon;

import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.TemplateObject;

/**
 * A lab's response to a request, as human-readable text and as JSON.
 *
 * @param unmetExpectation the first expectation that is not met; empty if all are met
 */
public record LabResponse(String text, String json, String unmetExpectation) {
    static LabResponse of(String text, TemplateObject document) {
        return new LabResponse(text, JsonTreeWriter.compact(document) + "\n", "");
    }
}

package dev.mure.cli.command.lab.daemon;

import dev.mure.node.template.TemplateObject;
import dev.mure.node.template.JsonTreeWriter;

/**
 * What a lab says to an order, for people and for programs.
 *
 * @param unseen the first thing that people should see and do not; empty if there is none
 */
public record LabResponse(String text, String json, String unseen) {
    static LabResponse of(String text, TemplateObject document) {
        return new LabResponse(text, JsonTreeWriter.compact(document) + "\n", "");
    }
}

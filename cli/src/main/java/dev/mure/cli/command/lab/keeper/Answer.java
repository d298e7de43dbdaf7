package dev.mure.cli.command.lab.keeper;

import dev.mure.node.template.Document;
import dev.mure.node.template.Json;

/**
 * What a lab says to an order, for people and for programs.
 *
 * @param unseen the first thing that people should see and do not; empty if there is none
 */
public record Answer(String text, String json, String unseen) {
    static Answer of(String text, Document document) {
        return new Answer(text, Json.compact(document) + "\n", "");
    }
}

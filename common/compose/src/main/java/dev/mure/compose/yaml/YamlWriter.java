package dev.mure.compose.yaml;

import java.io.StringWriter;
import java.util.Set;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.Dump;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.StreamDataWriter;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.schema.CoreSchema;

/** Writes values as YAML that YAML 1.1 and 1.2 parsers interpret identically. */
public final class YamlWriter {
    /** Matches strings that some parser would interpret as a number, timestamp, boolean or null. */
    private static final Pattern AMBIGUOUS = Pattern.compile(
            "(?i)|[-+.]?[0-9][-+0-9a-fotxz_.: ]*|[-+]?\\.(inf|nan)|y|n|yes|no|on|off|true|false|null|~|<<|=");
    /** Matches unusual line breaks and invisible characters, which survive a round trip only when escaped. */
    private static final Pattern NEEDS_ESCAPING = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}&&[^\\n\\t]]|\\A\\s");
    private static final DumpSettings SETTINGS = DumpSettings.builder().setSchema(new CoreSchema())
            .setIndicatorIndent(2).setIndentWithIndicator(true).setSplitLines(false).build();

    private YamlWriter() {}

    public static String write(YamlValue document) {
        Output output = new Output();
        new Dump(SETTINGS).dumpNode(toNode(document), output);
        return output.toString();
    }

    private static Node toNode(YamlValue value) {
        return switch (value.content()) {
            case YamlValue.Null _ -> unquotedNode("null");
            case YamlValue.Scalar text -> text.unquoted() ? unquotedNode(text.text()) : stringNode(text.text());
            case YamlValue.Sequence list ->
                    new SequenceNode(Tag.SEQ, list.items().stream().map(YamlWriter::toNode).toList(), FlowStyle.BLOCK);
            case YamlValue.Mapping mapping -> new MappingNode(Tag.MAP, mapping.entries().entrySet().stream()
                    .map(entry -> new NodeTuple(stringNode(entry.getKey()), toNode(entry.getValue()))).toList(),
                    FlowStyle.BLOCK);
        };
    }

    private static Node unquotedNode(String literal) {
        Tag tag = SETTINGS.getSchema().getScalarResolver().resolve(literal, true);
        return Set.of(Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL).contains(tag)
                ? new ScalarNode(tag, literal, ScalarStyle.PLAIN)
                : stringNode(literal);
    }

    private static Node stringNode(String text) {
        if (AMBIGUOUS.matcher(text).matches() || NEEDS_ESCAPING.matcher(text).find()) {
            return new ScalarNode(Tag.STR, text, ScalarStyle.DOUBLE_QUOTED);
        }
        return new ScalarNode(Tag.STR, text, text.contains("\n") ? ScalarStyle.LITERAL : ScalarStyle.PLAIN);
    }

    private static final class Output extends StringWriter implements StreamDataWriter {}
}

package dev.mure.cli.format;

import dev.mure.node.template.JsonTreeWriter;
import dev.mure.node.template.Template;
import dev.mure.node.template.TemplateObject;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Rows of named cells, printed as a table with fixed columns or according to {@code --format}. */
public final class Listing {

    /**
     * A column.
     *
     * @param field its name in templates and JSON
     * @param header its heading in a table
     * @param shown true if the default table includes it
     */
    public record Column(String field, String header, boolean shown) {
        public Column(String field, String header) {
            this(field, header, true);
        }
    }

    private final List<Column> columns;
    private final List<Object[]> rows = new ArrayList<>();

    public Listing(List<Column> columns) {
        this.columns = columns;
    }

    /** Adds a row with one cell per column, each a string or a boolean. */
    public void add(Object... cells) {
        if (cells.length != columns.size()) {
            throw new IllegalArgumentException("cells: " + cells.length + " (expected: " + columns.size() + ")");
        }
        rows.add(cells);
    }

    /**
     * Returns the text to print.
     *
     * @param format the value of {@code --format}: {@code table}, {@code table TEMPLATE}, {@code json} or a template;
     *     null or empty for the default table
     * @throws IllegalArgumentException if the format is invalid, with a one-line reason
     */
    public String print(@Nullable String format) {
        if (format == null || format.isEmpty() || format.equals("table")) {
            return defaultTable();
        }
        if (format.equals("json")) {
            return json();
        }
        if (format.startsWith("table ")) {
            return templateTable(parse(format.substring("table ".length())));
        }
        Template template = parse(format);
        StringBuilder text = new StringBuilder();
        for (Object[] row : rows) {
            text.append(template.render(fields(row))).append('\n');
        }
        return text.toString();
    }

    /** True if the format prints a table, in which cells may be decorated. */
    public static boolean isTable(@Nullable String format) {
        return format == null || format.isEmpty() || format.equals("table") || format.startsWith("table ");
    }

    private String defaultTable() {
        int shown = 0;
        for (Column column : columns) {
            shown += column.shown() ? 1 : 0;
        }
        Table table = new Table();
        String[] headers = new String[columns.size()];
        for (int i = 0; i < headers.length; i++) {
            headers[i] = columns.get(i).header();
        }
        table.row(shownOnly(headers, shown));
        for (Object[] row : rows) {
            table.row(shownOnly(row, shown));
        }
        return table.print();
    }

    private String[] shownOnly(Object[] cells, int shown) {
        String[] result = new String[shown];
        int next = 0;
        for (int i = 0; i < cells.length; i++) {
            if (columns.get(i).shown()) {
                result[next++] = cells[i].toString();
            }
        }
        return result;
    }

    private String json() {
        StringBuilder text = new StringBuilder();
        for (Object[] row : rows) {
            text.append(JsonTreeWriter.compact(new TreeMap<>(fields(row).jsonFields()))).append('\n');
        }
        return text.toString();
    }

    private String templateTable(Template template) {
        TemplateObject headers = new TemplateObject();
        for (Column column : columns) {
            headers.put(column.field(), column.header());
        }
        Table table = new Table();
        table.row(template.render(headers).split("\t", -1));
        for (Object[] row : rows) {
            table.row(template.render(fields(row)).split("\t", -1));
        }
        return table.print();
    }

    private Template parse(String source) {
        // Validate against a blank row, because there may be no rows.
        return Template.parse(source, fields(new Object[columns.size()]));
    }

    private TemplateObject fields(Object[] row) {
        TemplateObject fields = new TemplateObject();
        for (int i = 0; i < row.length; i++) {
            fields.put(columns.get(i).field(), row[i]);
        }
        return fields;
    }
}

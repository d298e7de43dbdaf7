package dev.mure.it.golden;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;

/**
 * A table in the Docker CLI's layout: cells are aligned with their header, and each column is as wide as its longest
 * cell plus three spaces, but at least ten characters.
 *
 * @param header the column names
 * @param rows the cells, without trailing spaces
 */
public record DockerTable(List<String> header, List<List<String>> rows) {

    private static final int MIN_WIDTH = 10;
    private static final int GAP = 3;

    /** Parses a table, and fails if its layout is wrong. */
    public static DockerTable parse(String text) {
        List<String> lines = text.lines().toList();
        assertThat(lines).as("lines of a table").isNotEmpty();
        List<Integer> offsets = columnOffsets(lines.getFirst());
        List<List<String>> cells = lines.stream().map(line -> cells(line, offsets)).toList();
        for (int column = 0; column + 1 < offsets.size(); column++) {
            int columnIndex = column;
            int longest = cells.stream().mapToInt(row -> row.get(columnIndex).length()).max().orElse(0);
            assertThat(offsets.get(column + 1) - offsets.get(column))
                    .as("width of column %s in\n%s", cells.getFirst().get(column), text)
                    .isEqualTo(Math.max(MIN_WIDTH, longest + GAP));
        }
        return new DockerTable(cells.getFirst(), cells.subList(1, cells.size()));
    }

    /** Returns all lines with the cells separated by {@code |}, the format of the golden files. */
    public String toPipeSeparated() {
        StringBuilder text = new StringBuilder(String.join(" | ", header)).append('\n');
        rows.forEach(row -> text.append(String.join(" | ", row).stripTrailing()).append('\n'));
        return text.toString();
    }

    /** Returns the cells of one column. */
    public List<String> column(String name) {
        int index = header.indexOf(name);
        assertThat(index).as("column %s among %s", name, header).isNotNegative();
        return rows.stream().map(row -> row.get(index)).toList();
    }

    /**
     * Returns the offset of each column. Column names are separated by at least two spaces, and may contain single
     * spaces.
     */
    private static List<Integer> columnOffsets(String header) {
        List<Integer> offsets = new ArrayList<>(List.of(0));
        for (int i = 2; i < header.length(); i++) {
            if (header.charAt(i) != ' ' && header.charAt(i - 1) == ' ' && header.charAt(i - 2) == ' ') {
                offsets.add(i);
            }
        }
        return offsets;
    }

    private static List<String> cells(String line, List<Integer> offsets) {
        List<String> cells = new ArrayList<>();
        for (int i = 0; i < offsets.size(); i++) {
            int from = Math.min(offsets.get(i), line.length());
            int to = i + 1 < offsets.size() ? Math.min(offsets.get(i + 1), line.length()) : line.length();
            assertThat(from == 0 || from == line.length() || line.charAt(from - 1) == ' ')
                    .as("a space before column %s of: %s", i + 1, line).isTrue();
            cells.add(line.substring(from, to).stripTrailing());
        }
        return cells;
    }
}

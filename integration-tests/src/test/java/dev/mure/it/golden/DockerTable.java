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

    private static final int LEAST_WIDTH = 10;
    private static final int GAP = 3;

    /** Parses a table, and fails if its layout is wrong. */
    public static DockerTable parse(String text) {
        List<String> lines = text.lines().toList();
        assertThat(lines).as("lines of a table").isNotEmpty();
        List<Integer> starts = starts(lines.getFirst());
        List<List<String>> cells = lines.stream().map(line -> cells(line, starts)).toList();
        for (int column = 0; column + 1 < starts.size(); column++) {
            int number = column;
            int longest = cells.stream().mapToInt(row -> row.get(number).length()).max().orElse(0);
            assertThat(starts.get(column + 1) - starts.get(column))
                    .as("width of column %s in\n%s", cells.getFirst().get(column), text)
                    .isEqualTo(Math.max(LEAST_WIDTH, longest + GAP));
        }
        return new DockerTable(cells.getFirst(), cells.subList(1, cells.size()));
    }

    /** Returns all lines with the cells separated by {@code |}, the format of the golden files. */
    public String barred() {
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
    private static List<Integer> starts(String header) {
        List<Integer> starts = new ArrayList<>(List.of(0));
        for (int i = 2; i < header.length(); i++) {
            if (header.charAt(i) != ' ' && header.charAt(i - 1) == ' ' && header.charAt(i - 2) == ' ') {
                starts.add(i);
            }
        }
        return starts;
    }

    private static List<String> cells(String line, List<Integer> starts) {
        List<String> cells = new ArrayList<>();
        for (int i = 0; i < starts.size(); i++) {
            int from = Math.min(starts.get(i), line.length());
            int to = i + 1 < starts.size() ? Math.min(starts.get(i + 1), line.length()) : line.length();
            assertThat(from == 0 || from == line.length() || line.charAt(from - 1) == ' ')
                    .as("a blank before column %s of: %s", i + 1, line).isTrue();
            cells.add(line.substring(from, to).stripTrailing());
        }
        return cells;
    }
}

package io.replog.cli.terminal;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Help.Ansi.IStyle;
import picocli.CommandLine.Help.Ansi.Style;

/**
 * A text table, such as that of {@code replog status}. The columns are as wide as their longest
 * cell. The gaps are narrower if that makes the table fit into 80 columns. In a terminal, status
 * words such as {@code HEALTHY} are colored.
 */
public final class Table {
  private static final Map<String, IStyle> COLORS =
      Map.ofEntries(
          Map.entry("HEALTHY", Style.fg_green),
          Map.entry("READ_WRITE", Style.fg_green),
          Map.entry("yes", Style.fg_green),
          Map.entry("SUSPECTED", Style.fg_yellow),
          Map.entry("READ_ONLY", Style.fg_yellow),
          Map.entry("no answer", Style.fg_yellow),
          Map.entry("UNHEALTHY", Style.fg_red),
          Map.entry("SICK", Style.fg_red),
          Map.entry("DIVERGED", Style.fg_red),
          Map.entry("OTHER_CLUSTER", Style.fg_red),
          Map.entry("no", Style.fg_red));
  private static final int TERMINAL_WIDTH = 80;

  private final List<List<String>> rows = new ArrayList<>();
  private final List<Boolean> right;

  /**
   * @param headings one for each column; a column is aligned right if its heading ends with {@code
   *     >}
   */
  public Table(String... headings) {
    right = List.of(headings).stream().map(heading -> heading.endsWith(">")).toList();
    row(List.of(headings).stream().map(h -> h.replace(">", "")).toArray());
  }

  public void row(Object... cells) {
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(cell.toString());
    }
    rows.add(row);
  }

  public void print(PrintWriter out) {
    rows.forEach(row -> row.replaceAll(cell -> TerminalWriter.escapeLine(out, cell)));
    int[] widths = new int[right.size()];
    for (List<String> row : rows) {
      for (int i = 0; i < row.size(); i++) {
        widths[i] = Math.max(widths[i], row.get(i).length());
      }
    }
    int gaps = widths.length - 1;
    int least = Arrays.stream(widths).sum() + gaps;
    String gap = least <= TERMINAL_WIDTH && least + gaps > TERMINAL_WIDTH ? " " : "  ";
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int i = 0; i < row.size(); i++) {
        String cell = row.get(i);
        String padding = " ".repeat(widths[i] - cell.length());
        boolean last = i == row.size() - 1;
        line.append(right.get(i) ? padding : "");
        line.append(colored(cell));
        line.append(right.get(i) || last ? "" : padding).append(last ? "" : gap);
      }
      out.println(line.toString().stripTrailing());
    }
  }

  /**
   * Returns the status word in its color, or the unchanged text if it has none or colors are
   * disabled.
   */
  public static String colored(String cell) {
    IStyle style = COLORS.get(cell);
    return style == null || !Ansi.AUTO.enabled() ? cell : style.on() + cell + style.off();
  }
}

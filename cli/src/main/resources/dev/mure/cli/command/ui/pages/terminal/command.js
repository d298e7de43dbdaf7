// Parses the command of a terminal.

const WORD = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/gs;
const QUOTED = /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/gs;

/**
 * Splits a command line into arguments by the quoting rules of a POSIX shell, but expands nothing.
 * @param {string} line
 * @returns {string[] | undefined} undefined if a quote is not closed, or the line ends with a backslash
 */
export function splitCommand(line) {
  if (line.replace(WORD, '').trim()) return undefined;
  return (line.match(WORD) ?? []).map((word) =>
    word.replace(QUOTED, (_, escaped, single, double) => escaped ?? single ?? double.replace(/\\([$`"\\])/g, '$1')),
  );
}

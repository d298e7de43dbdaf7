// Differential test against xterm.js: the same output, chunked at random, must give the same text and cursor position.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import xterm from '@xterm/headless';
import { encodeKey, encodePaste } from '../../main/resources/dev/mure/cli/command/ui/pages/terminal/keys.js';
import { Screen } from '../../main/resources/dev/mure/cli/command/ui/pages/terminal/screen.js';

const ROWS = 6;
const COLUMNS = 12;

/** Returns a deterministic random number generator. @param {number} seed */
function seededRandom(seed) {
  let state = seed;
  return (/** @type {number} */ bound) => {
    state = (state * 48271) % 2147483647;
    return Math.floor(state / 7) % bound;
  };
}

/** @param {(bound: number) => number} random */
function randomOutput(random) {
  /** @param {string[]} choices */
  const pick = (choices) => choices[random(choices.length)] ?? '';
  return pick([
    'the quick brown fox'.slice(0, random(20)),
    pick(['größe', 'x', '\r\n', '\r', '\n', '\b', '\t', '\x07']),
    `\x1b[${random(4) || ''}${pick([...'ABCDEFGIZdXP@LMST'])}`,
    `\x1b[${random(3)}${pick(['J', 'K'])}`,
    `\x1b[${random(ROWS + 2)};${random(COLUMNS + 2)}${pick(['H', 'r'])}`,
    pick(['\x1bM', '\x1bD', '\x1bE', '\x1b[4h', '\x1b[4l', '\x1b[1;31m', '\x1b[m', '\x1b]0;title\x07', '\x1b(0lqk\x1b(B', '\x1b[>4;2m']),
  ]);
}

/** @param {Screen} screen */
const textOf = (screen) =>
  screen.lines.map((line) =>
    line.cells
      .map((cell) => cell.text)
      .join('')
      .trimEnd(),
  );

test('renders the same screen as xterm.js', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed * 7919);
    const output = Array.from({ length: 30 }, () => randomOutput(random)).join('');
    const reference = new xterm.Terminal({ rows: ROWS, cols: COLUMNS, scrollback: 0, allowProposedApi: true });
    await new Promise((resolve) => reference.write(output, () => resolve(undefined)));
    const screen = new Screen(ROWS, COLUMNS, () => {});
    for (let offset = 0, length = 1; offset < output.length; offset += length) {
      length = 1 + random(9);
      screen.write(output.slice(offset, offset + length));
    }
    const buffer = reference.buffer.active;
    const expected = Array.from({ length: ROWS }, (_, y) => buffer.getLine(y)?.translateToString().trimEnd());
    assert.deepEqual([textOf(screen), screen.x, screen.y], [expected, buffer.cursorX, buffer.cursorY], JSON.stringify(output));
  }
});

test('restores the primary screen after an editor, and reports the cursor position', () => {
  let reply = '';
  const screen = new Screen(2, COLUMNS, (text) => {
    reply += text;
  });
  screen.write('one\r\ntwo\r\n$ vi\x1b[?1049h\x1b[Hfile\n\n\n\x1b[?1049l\x1b[6n');
  assert.deepEqual([screen.scrollback.length, textOf(screen), reply], [1, ['two', '$ vi'], '\x1b[2;5R']);
});

test('supports colours and wide characters', () => {
  const screen = new Screen(2, COLUMNS, () => {});
  screen.write('\x1b[1;38;5;196;48;2;1;2;3m日\x1b[0;92mx');
  assert.deepEqual(screen.lines[0]?.cells.slice(1, 3), [
    { text: '', attributes: { bold: true, foreground: 'rgb(255 0 0)', background: 'rgb(1 2 3)' } },
    { text: 'x', attributes: { foreground: 'var(--ansi-10)' } },
  ]);
});

test('gives an emoji two columns', () => {
  const screen = new Screen(2, COLUMNS, () => {});
  screen.write('✅❌→');
  assert.equal(screen.x, 5);
});

test('encodes keys as xterm does, and leaves Shift+Tab to the browser', () => {
  assert.equal(encodeKey({ key: 'c', ctrlKey: true }, false), '\x03');
  assert.equal(encodeKey({ key: 'ArrowUp' }, true), '\x1bOA');
  assert.equal(encodeKey({ key: 'ArrowLeft', ctrlKey: true }, false), '\x1b[1;5D');
  assert.equal(encodeKey({ key: 'Tab', shiftKey: true }, false), undefined);
  assert.equal(encodePaste('a\n\x1b[201~b', true), '\x1b[200~a\r[201~b\x1b[201~');
});

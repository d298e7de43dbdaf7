// Our screen beside that of xterm.js: the same output, in any pieces, gives the same text and cursor.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import xterm from '@xterm/headless';
import { pasted, sequenceOf } from '../../main/resources/dev/mure/cli/command/ui/pages/terminal/keys.js';
import { Screen } from '../../main/resources/dev/mure/cli/command/ui/pages/terminal/screen.js';

const ROWS = 6;
const COLUMNS = 12;

/** The same numbers for the same seed. @param {number} seed */
function dice(seed) {
  let state = seed;
  return (/** @type {number} */ sides) => {
    state = (state * 48271) % 2147483647;
    return Math.floor(state / 7) % sides;
  };
}

/** @param {(sides: number) => number} roll */
function something(roll) {
  /** @param {string[]} some */
  const one = (some) => some[roll(some.length)] ?? '';
  return one([
    'the quick brown fox'.slice(0, roll(20)),
    one(['größe', 'x', '\r\n', '\r', '\n', '\b', '\t', '\x07']),
    `\x1b[${roll(4) || ''}${one([...'ABCDEFGIZdXP@LMST'])}`,
    `\x1b[${roll(3)}${one(['J', 'K'])}`,
    `\x1b[${roll(ROWS + 2)};${roll(COLUMNS + 2)}${one(['H', 'r'])}`,
    one(['\x1bM', '\x1bD', '\x1bE', '\x1b[4h', '\x1b[4l', '\x1b[1;31m', '\x1b[m', '\x1b]0;title\x07', '\x1b(0lqk\x1b(B', '\x1b[>4;2m']),
  ]);
}

/** @param {Screen} screen */
const textOf = (screen) =>
  screen.lines.map((line) =>
    line.places
      .map((place) => place.text)
      .join('')
      .trimEnd(),
  );

test('shows what xterm.js shows', async () => {
  for (let seed = 1; seed <= 300; seed++) {
    const roll = dice(seed * 7919);
    const output = Array.from({ length: 30 }, () => something(roll)).join('');
    const theirs = new xterm.Terminal({ rows: ROWS, cols: COLUMNS, scrollback: 0, allowProposedApi: true });
    await new Promise((done) => theirs.write(output, () => done(undefined)));
    const ours = new Screen(ROWS, COLUMNS, () => {});
    for (let at = 0, length = 1; at < output.length; at += length) {
      length = 1 + roll(9);
      ours.write(output.slice(at, at + length));
    }
    const buffer = theirs.buffer.active;
    const expected = Array.from({ length: ROWS }, (_, y) => buffer.getLine(y)?.translateToString().trimEnd());
    assert.deepEqual([textOf(ours), ours.x, ours.y], [expected, buffer.cursorX, buffer.cursorY], JSON.stringify(output));
  }
});

test('gives the screen back after an editor, and answers where the cursor is', () => {
  let answer = '';
  const screen = new Screen(2, COLUMNS, (text) => {
    answer += text;
  });
  screen.write('one\r\ntwo\r\n$ vi\x1b[?1049h\x1b[Hfile\n\n\n\x1b[?1049l\x1b[6n');
  assert.deepEqual([screen.history.length, textOf(screen), answer], [1, ['two', '$ vi'], '\x1b[2;5R']);
});

test('knows colours and wide characters', () => {
  const screen = new Screen(2, COLUMNS, () => {});
  screen.write('\x1b[1;38;5;196;48;2;1;2;3m日\x1b[0;92mx');
  assert.deepEqual(screen.lines[0]?.places.slice(1, 3), [
    { text: '', look: { bold: true, ink: 'rgb(255 0 0)', paper: 'rgb(1 2 3)' } },
    { text: 'x', look: { ink: 'var(--ansi-10)' } },
  ]);
});

test('gives an emoji two columns', () => {
  const screen = new Screen(2, COLUMNS, () => {});
  screen.write('✅❌→');
  assert.equal(screen.x, 5);
});

test('sends keys as xterm does, and leaves a way out', () => {
  assert.equal(sequenceOf({ key: 'c', ctrlKey: true }, false), '\x03');
  assert.equal(sequenceOf({ key: 'ArrowUp' }, true), '\x1bOA');
  assert.equal(sequenceOf({ key: 'ArrowLeft', ctrlKey: true }, false), '\x1b[1;5D');
  assert.equal(sequenceOf({ key: 'Tab', shiftKey: true }, false), undefined);
  assert.equal(pasted('a\n\x1b[201~b', true), '\x1b[200~a\r[201~b\x1b[201~');
});

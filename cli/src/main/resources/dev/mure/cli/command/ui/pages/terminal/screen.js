// A minimal xterm screen emulator, sufficient for shells, editors, pagers and top. No DOM access or I/O.
/** @import { Attributes } from './attributes.js' */
import { applySgr } from './attributes.js';

/** @typedef {{text: string, attributes: Attributes}} Cell the second half of a wide character has no text */
/** @typedef {{key: number, cells: Cell[], version: number}} Line */

const MAX_SCROLLBACK = 1000;
/** Longer unterminated sequences are treated as invalid. */
const MAX_SEQUENCE_LENGTH = 4096;
// biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences consist of control characters
const SEQUENCE = /\x1b(?:\[([<-?]?)([\d;:]*)([ -/]*[@-~])|[\]P^_X][^\x07\x1b]*(?:\x07|\x1b\\)|([ -/]+[0-~]|(?![[\]P^_X])[0-~]))/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const PARTIAL_SEQUENCE = /\x1b(?:\[[0-?]*[ -/]*|[\]P^_X][^\x07\x1b]*\x1b?|[ -/]*)$/y;
const WIDE = /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff00-\uff60\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/u;
/** Wide emoji such as ✅. The two regional indicators of a flag take one column each. */
const EMOJI = /(?!\p{Regional_Indicator})\p{Emoji_Presentation}/u;
/** The DEC line-drawing characters for `j` to `x`. */
const LINE_DRAWING = '┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│';

export class Screen {
  /** Lines that have scrolled off the top. @type {Line[]} */
  scrollback = [];
  /** @type {Line[]} */
  lines = [];
  x = 0;
  y = 0;
  /** Enabled DEC private modes: 1 application cursor keys, 7 auto-wrap, 25 visible cursor, 2004 bracketed paste. */
  modes = new Set([7, 25]);
  /** @type {Attributes} */
  #attributes = {};
  /** The primary screen, saved while the alternate screen is active. @type {Line[] | undefined} */
  #primaryLines;
  #savedCursor = { x: 0, y: 0, attributes: this.#attributes };
  #scrollTop = 0;
  #scrollBottom = 0;
  #insertMode = false;
  #lineDrawing = false;
  #lastCharacter = ' ';
  #pending = '';
  #nextKey = 0;

  /** @param {number} rows @param {number} columns @param {(text: string) => void} reply sends responses to the program's queries */
  constructor(rows, columns, reply) {
    this.rows = rows;
    this.columns = columns;
    this.reply = reply;
    this.resize(rows, columns);
  }

  /** @param {number} rows @param {number} columns */
  resize(rows, columns) {
    this.rows = rows;
    this.columns = columns;
    const overflow = Math.max(0, this.y + 1 - rows);
    this.#addToScrollback(this.lines.splice(0, overflow));
    this.y -= overflow;
    for (const lines of [this.lines, this.#primaryLines ?? []]) {
      lines.push(...this.#blankLines(rows - lines.length));
      lines.length = rows;
    }
    [this.#scrollTop, this.#scrollBottom] = [0, rows - 1];
    this.#moveTo(this.x, this.y);
  }

  /** @param {string} chunk may end in the middle of a sequence */
  write(chunk) {
    const text = this.#pending + chunk;
    this.#pending = '';
    for (let offset = 0; offset < text.length;) {
      const character = String.fromCodePoint(text.codePointAt(offset) ?? 0);
      SEQUENCE.lastIndex = PARTIAL_SEQUENCE.lastIndex = offset;
      const sequence = character === '\x1b' ? SEQUENCE.exec(text) : null;
      if (sequence) {
        const [, prefix, params = '', final, escapeCode] = sequence;
        if (final) this.#handleCsi(prefix + final, params.split(/[;:]/).map(Number));
        else if (escapeCode) this.#handleEscape(escapeCode);
      } else if (character === '\x1b' && PARTIAL_SEQUENCE.test(text) && text.length - offset < MAX_SEQUENCE_LENGTH) {
        this.#pending = text.slice(offset);
        return;
      } else if (/\p{Cc}/u.test(character)) this.#handleEscape(character);
      else this.#print(character);
      offset += (sequence?.[0] ?? character).length;
    }
  }

  /** @param {number} count */
  #blanks(count) {
    const blank = { text: ' ', attributes: this.#attributes.background ? { background: this.#attributes.background } : DEFAULT_ATTRIBUTES };
    return /** @type {Cell[]} */ (Array(Math.max(0, count)).fill(blank));
  }

  /** @param {number} count @returns {Line[]} */
  #blankLines(count) {
    return Array.from({ length: Math.max(0, count) }, () => ({ key: this.#nextKey++, cells: this.#blanks(this.columns), version: 0 }));
  }

  /** Returns a line's cells for modification, and marks the line as changed. */
  #editLine(y = this.y) {
    const line = /** @type {Line} */ (this.lines[y]);
    line.version++;
    line.cells.push(...this.#blanks(this.columns - line.cells.length));
    line.cells.length = this.columns;
    return line.cells;
  }

  /** @param {Line[]} lines */
  #addToScrollback(lines) {
    if (this.#primaryLines) return;
    this.scrollback.push(...lines);
    this.scrollback.splice(0, this.scrollback.length - MAX_SCROLLBACK);
  }

  /** @param {number} x @param {number} y */
  #moveTo(x, y) {
    this.x = Math.max(0, Math.min(this.columns - 1, x));
    this.y = Math.max(0, Math.min(this.rows - 1, y));
  }

  /** Scrolls from `top` to the end of the scroll region. @param {number} top @param {number} count positive is up, negative is down */
  #scroll(top, count) {
    const amount = Math.min(Math.abs(count), this.#scrollBottom + 1 - top);
    const [removeAt, insertAt] = count > 0 ? [top, this.#scrollBottom + 1 - amount] : [this.#scrollBottom + 1 - amount, top];
    const removed = this.lines.splice(removeAt, amount);
    this.lines.splice(insertAt, 0, ...this.#blankLines(amount));
    return removed;
  }

  #lineFeed() {
    if (this.y !== this.#scrollBottom) return this.#moveTo(this.x, this.y + 1);
    const removed = this.#scroll(this.#scrollTop, 1);
    if (this.#scrollTop === 0) this.#addToScrollback(removed);
    this.#moveTo(this.x, this.y);
  }

  /** Deferred wrap: after the last column `x` is one past it, and the next character wraps. @param {string} character */
  #print(character) {
    if (/\p{M}/u.test(character)) {
      const cells = this.#editLine();
      const previous = cells[this.x - 1];
      if (previous) cells[this.x - 1] = { ...previous, text: (previous.text + character).slice(0, 16) };
      return;
    }
    const width = WIDE.test(character) || EMOJI.test(character) ? 2 : 1;
    if (this.x + width > this.columns) {
      this.x = this.modes.has(7) ? 0 : this.columns - width;
      if (this.modes.has(7)) this.#lineFeed();
    }
    const text = (this.#lineDrawing && LINE_DRAWING[character.charCodeAt(0) - 106]) || character;
    const cells = this.#editLine();
    cells.splice(
      this.x,
      this.#insertMode ? 0 : width,
      ...[text, ''].slice(0, width).map((glyph) => ({ text: glyph, attributes: this.#attributes })),
    );
    cells.length = this.columns;
    this.x += width;
    this.#lastCharacter = character;
  }

  /** @param {number} y @param {number} from @param {number} to */
  #erase(y, from, to) {
    const count = Math.min(to, this.columns) - from;
    this.#editLine(y).splice(from, count, ...this.#blanks(count));
  }

  /** @param {string} code a control character, or the characters after ESC */
  #handleEscape(code) {
    const { x, y } = this;
    switch (code) {
      case '\r':
        return this.#moveTo(0, y);
      case '\b':
        return this.#moveTo(Math.min(x, this.columns - 1) - 1, y);
      case '\t':
        return x < this.columns && this.#moveTo(x + 8 - (x % 8), y);
      case '\n':
      case '\v':
      case '\f':
      case 'D':
        return this.#lineFeed();
      case 'E':
        this.x = 0;
        return this.#lineFeed();
      case 'M':
        if (y === this.#scrollTop) this.#scroll(y, -1);
        return this.#moveTo(x, y === this.#scrollTop ? y : y - 1);
      case '7':
        this.#savedCursor = { x, y, attributes: this.#attributes };
        return;
      case '8':
        this.#attributes = this.#savedCursor.attributes;
        return this.#moveTo(this.#savedCursor.x, this.#savedCursor.y);
      case '(0':
      case '(B':
        this.#lineDrawing = code === '(0';
        return;
      case 'c':
        this.modes = new Set([7, 25]);
        return this.write('\x1b[?1049l\x1b(B\x1b[4l\x1b[m\x1b[r\x1b[2J');
    }
  }

  /** @param {number} mode @param {boolean} on */
  #setMode(mode, on) {
    if (on) this.modes.add(mode);
    else this.modes.delete(mode);
    if (![47, 1047, 1049].includes(mode) || on === Boolean(this.#primaryLines)) return;
    if (on) this.#handleEscape('7');
    [this.lines, this.#primaryLines] = this.#primaryLines ? [this.#primaryLines, undefined] : [this.#blankLines(this.rows), this.lines];
    if (!on && mode === 1049) this.#handleEscape('8');
  }

  /** @param {string} code the final character, after the private prefix if any @param {number[]} params */
  #handleCsi(code, params) {
    const [first = 0, second = 0] = params;
    const count = Math.min(first || 1, 9999);
    const { y, columns, rows } = this;
    const x = Math.min(this.x, columns - 1);
    const up = Math.max(y >= this.#scrollTop ? this.#scrollTop : 0, y - count);
    const down = Math.min(y <= this.#scrollBottom ? this.#scrollBottom : rows, y + count);
    /** @type {Record<string, [number, number]>} */
    const moves = {
      A: [x, up],
      B: [x, down],
      C: [x + count, y],
      D: [x - count, y],
      E: [0, down],
      F: [0, up],
      G: [count - 1, y],
      '`': [count - 1, y],
      d: [x, count - 1],
      H: [(second || 1) - 1, count - 1],
      f: [(second || 1) - 1, count - 1],
    };
    if (moves[code]) return this.#moveTo(...moves[code]);
    switch (code) {
      case 'I':
        return this.x < columns && this.#moveTo((Math.floor(x / 8) + count) * 8, y);
      case 'Z':
        return this.x < columns && this.#moveTo(Math.max(0, Math.ceil(x / 8) - count) * 8, y);
      case 'J':
        if (first === 3) this.scrollback = [];
        for (let row = 0; row < rows && first < 3; row++) {
          if (first === 2 || (first === 1 ? row < y : row > y)) this.#erase(row, 0, columns);
        }
        return first < 2 && this.#erase(y, first ? 0 : this.x, first ? x + 1 : columns);
      case 'K':
        return this.#erase(y, first ? 0 : this.x, first === 1 ? x + 1 : columns);
      case 'X':
        this.x = x;
        return this.#erase(y, x, x + count);
      case 'P':
      case '@': {
        const cells = this.#editLine();
        if (code === 'P') cells.splice(x, count);
        else cells.splice(x, 0, ...this.#blanks(Math.min(count, columns)));
        this.x = x;
        return this.#editLine();
      }
      case 'L':
      case 'M':
        if (y < this.#scrollTop || y > this.#scrollBottom) return this.#moveTo(x, y);
        this.x = 0;
        return this.#scroll(y, code === 'M' ? count : -count);
      case 'S':
      case 'T':
        return this.#scroll(this.#scrollTop, code === 'S' ? count : -count);
      case 'b':
        for (let times = 0; times < count; times++) this.#print(this.#lastCharacter);
        return;
      case 'r':
        if (count >= Math.min(second || rows, rows)) return;
        [this.#scrollTop, this.#scrollBottom] = [count - 1, Math.min(second || rows, rows) - 1];
        return this.#moveTo(0, 0);
      case 'm':
        this.#attributes = applySgr(this.#attributes, params);
        return;
      case 'h':
      case 'l':
        if (first === 4) this.#insertMode = code === 'h';
        return;
      case '?h':
      case '?l':
        for (const mode of params) this.#setMode(mode, code === '?h');
        return;
      case 's':
      case 'u':
        return this.#handleEscape(code === 's' ? '7' : '8');
      case 'n':
        return first === 6 && this.reply(`\x1b[${y + 1};${x + 1}R`);
      case 'c':
        return this.reply('\x1b[?1;2c');
    }
  }
}

/** @type {Attributes} */
const DEFAULT_ATTRIBUTES = {};

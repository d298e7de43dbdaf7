// What a program that takes us for xterm has put on the screen: enough for shells, editors, pagers and top. Pure.
/** @import { Look } from './looks.js' */
import { lookAfter } from './looks.js';

/** @typedef {{text: string, look: Look}} Place the second half of a wide character has no text */
/** @typedef {{key: number, places: Place[], version: number}} Line */

const KEPT_LINES = 1000;
/** A sequence that is longer is none. */
const LONGEST_SEQUENCE = 4096;
// biome-ignore lint/suspicious/noControlCharactersInRegex: they are the language of terminals
const SEQUENCE = /\x1b(?:\[([<-?]?)([\d;:]*)([ -/]*[@-~])|[\]P^_X][^\x07\x1b]*(?:\x07|\x1b\\)|([ -/]+[0-~]|(?![[\]P^_X])[0-~]))/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: as above
const BEGUN = /\x1b(?:\[[0-?]*[ -/]*|[\]P^_X][^\x07\x1b]*\x1b?|[ -/]*)$/y;
const WIDE = /[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\uff00-\uff60\u{1f300}-\u{1faff}\u{20000}-\u{3fffd}]/u;
/** Such as ✅. The two letters of a flag take a column each. */
const EMOJI = /(?!\p{Regional_Indicator})\p{Emoji_Presentation}/u;
/** For `j` to `x` in DEC's set of lines. */
const BOXES = '┘┐┌└┼⎺⎻─⎼⎽├┤┴┬│';

export class Screen {
  /** What has scrolled out at the top. @type {Line[]} */
  history = [];
  /** @type {Line[]} */
  lines = [];
  x = 0;
  y = 0;
  /** DEC's private modes that are on: 1 application keys, 7 wrapping, 25 the cursor, 2004 bracketed paste. */
  modes = new Set([7, 25]);
  /** @type {Look} */
  #look = {};
  /** The usual screen, while a program has the other one. @type {Line[] | undefined} */
  #aside;
  #saved = { x: 0, y: 0, look: this.#look };
  #top = 0;
  #bottom = 0;
  #inserting = false;
  #boxes = false;
  #last = ' ';
  #begun = '';
  #keys = 0;

  /** @param {number} rows @param {number} columns @param {(text: string) => void} reply takes the answers to a program's questions */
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
    const over = Math.max(0, this.y + 1 - rows);
    this.#remember(this.lines.splice(0, over));
    this.y -= over;
    for (const lines of [this.lines, this.#aside ?? []]) {
      lines.push(...this.#blankLines(rows - lines.length));
      lines.length = rows;
    }
    [this.#top, this.#bottom] = [0, rows - 1];
    this.#moveTo(this.x, this.y);
  }

  /** @param {string} more may end in the middle of a sequence */
  write(more) {
    const text = this.#begun + more;
    this.#begun = '';
    for (let at = 0; at < text.length; ) {
      const character = String.fromCodePoint(text.codePointAt(at) ?? 0);
      SEQUENCE.lastIndex = BEGUN.lastIndex = at;
      const sequence = character === '\x1b' ? SEQUENCE.exec(text) : null;
      if (sequence) {
        const [, kind, numbers = '', final, short] = sequence;
        if (final) this.#control(kind + final, numbers.split(/[;:]/).map(Number));
        else if (short) this.#escape(short);
      } else if (character === '\x1b' && BEGUN.test(text) && text.length - at < LONGEST_SEQUENCE) {
        this.#begun = text.slice(at);
        return;
      } else if (/\p{Cc}/u.test(character)) this.#escape(character);
      else this.#put(character);
      at += (sequence?.[0] ?? character).length;
    }
  }

  /** @param {number} count */
  #blanks(count) {
    const blank = { text: ' ', look: this.#look.paper ? { paper: this.#look.paper } : PLAIN };
    return /** @type {Place[]} */ (Array(Math.max(0, count)).fill(blank));
  }

  /** @param {number} count @returns {Line[]} */
  #blankLines(count) {
    return Array.from({ length: Math.max(0, count) }, () => ({ key: this.#keys++, places: this.#blanks(this.columns), version: 0 }));
  }

  /** The places of a line that is about to change. */
  #places(y = this.y) {
    const line = /** @type {Line} */ (this.lines[y]);
    line.version++;
    line.places.push(...this.#blanks(this.columns - line.places.length));
    line.places.length = this.columns;
    return line.places;
  }

  /** @param {Line[]} lines */
  #remember(lines) {
    if (this.#aside) return;
    this.history.push(...lines);
    this.history.splice(0, this.history.length - KEPT_LINES);
  }

  /** @param {number} x @param {number} y */
  #moveTo(x, y) {
    this.x = Math.max(0, Math.min(this.columns - 1, x));
    this.y = Math.max(0, Math.min(this.rows - 1, y));
  }

  /** Of the lines from `top` to the region's end. @param {number} top @param {number} count upwards; below 0 downwards */
  #scroll(top, count) {
    const many = Math.min(Math.abs(count), this.#bottom + 1 - top);
    const [out, into] = count > 0 ? [top, this.#bottom + 1 - many] : [this.#bottom + 1 - many, top];
    const gone = this.lines.splice(out, many);
    this.lines.splice(into, 0, ...this.#blankLines(many));
    return gone;
  }

  #lineFeed() {
    if (this.y !== this.#bottom) return this.#moveTo(this.x, this.y + 1);
    const gone = this.#scroll(this.#top, 1);
    if (this.#top === 0) this.#remember(gone);
    this.#moveTo(this.x, this.y);
  }

  /** After the last column `x` is one beyond it: the line wraps only if more comes. @param {string} character */
  #put(character) {
    if (/\p{M}/u.test(character)) {
      const places = this.#places();
      const before = places[this.x - 1];
      if (before) places[this.x - 1] = { ...before, text: (before.text + character).slice(0, 16) };
      return;
    }
    const width = WIDE.test(character) || EMOJI.test(character) ? 2 : 1;
    if (this.x + width > this.columns) {
      this.x = this.modes.has(7) ? 0 : this.columns - width;
      if (this.modes.has(7)) this.#lineFeed();
    }
    const text = (this.#boxes && BOXES[character.charCodeAt(0) - 106]) || character;
    const places = this.#places();
    places.splice(this.x, this.#inserting ? 0 : width, ...[text, ''].slice(0, width).map((it) => ({ text: it, look: this.#look })));
    places.length = this.columns;
    this.x += width;
    this.#last = character;
  }

  /** @param {number} y @param {number} from @param {number} to */
  #erase(y, from, to) {
    const count = Math.min(to, this.columns) - from;
    this.#places(y).splice(from, count, ...this.#blanks(count));
  }

  /** @param {string} what a control character, or what follows ESC */
  #escape(what) {
    const { x, y } = this;
    switch (what) {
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
        if (y === this.#top) this.#scroll(y, -1);
        return this.#moveTo(x, y === this.#top ? y : y - 1);
      case '7':
        this.#saved = { x, y, look: this.#look };
        return;
      case '8':
        this.#look = this.#saved.look;
        return this.#moveTo(this.#saved.x, this.#saved.y);
      case '(0':
      case '(B':
        this.#boxes = what === '(0';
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
    if (![47, 1047, 1049].includes(mode) || on === Boolean(this.#aside)) return;
    if (on) this.#escape('7');
    [this.lines, this.#aside] = this.#aside ? [this.#aside, undefined] : [this.#blankLines(this.rows), this.lines];
    if (!on && mode === 1049) this.#escape('8');
  }

  /** @param {string} what the last character of a CSI, behind a private one's first @param {number[]} numbers */
  #control(what, numbers) {
    const [first = 0, second = 0] = numbers;
    const count = Math.min(first || 1, 9999);
    const { y, columns, rows } = this;
    const x = Math.min(this.x, columns - 1);
    const up = Math.max(y >= this.#top ? this.#top : 0, y - count);
    const down = Math.min(y <= this.#bottom ? this.#bottom : rows, y + count);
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
    if (moves[what]) return this.#moveTo(...moves[what]);
    switch (what) {
      case 'I':
        return this.x < columns && this.#moveTo((Math.floor(x / 8) + count) * 8, y);
      case 'Z':
        return this.x < columns && this.#moveTo(Math.max(0, Math.ceil(x / 8) - count) * 8, y);
      case 'J':
        if (first === 3) this.history = [];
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
        const places = this.#places();
        if (what === 'P') places.splice(x, count);
        else places.splice(x, 0, ...this.#blanks(Math.min(count, columns)));
        this.x = x;
        return this.#places();
      }
      case 'L':
      case 'M':
        if (y < this.#top || y > this.#bottom) return this.#moveTo(x, y);
        this.x = 0;
        return this.#scroll(y, what === 'M' ? count : -count);
      case 'S':
      case 'T':
        return this.#scroll(this.#top, what === 'S' ? count : -count);
      case 'b':
        for (let times = 0; times < count; times++) this.#put(this.#last);
        return;
      case 'r':
        if (count >= Math.min(second || rows, rows)) return;
        [this.#top, this.#bottom] = [count - 1, Math.min(second || rows, rows) - 1];
        return this.#moveTo(0, 0);
      case 'm':
        this.#look = lookAfter(this.#look, numbers);
        return;
      case 'h':
      case 'l':
        if (first === 4) this.#inserting = what === 'h';
        return;
      case '?h':
      case '?l':
        for (const mode of numbers) this.#setMode(mode, what === '?h');
        return;
      case 's':
      case 'u':
        return this.#escape(what === 's' ? '7' : '8');
      case 'n':
        return first === 6 && this.reply(`\x1b[${y + 1};${x + 1}R`);
      case 'c':
        return this.reply('\x1b[?1;2c');
    }
  }
}

/** @type {Look} */
const PLAIN = {};

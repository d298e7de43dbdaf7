// What a terminal sends for keys that are no characters, as xterm does.

/** @type {Record<string, string>} */
const PLAIN = { Enter: '\r', Backspace: '\x7f', Tab: '\t', Escape: '\x1b', F1: '\x1bOP', F2: '\x1bOQ', F3: '\x1bOR', F4: '\x1bOS' };
/** @type {Record<string, string>} */
const CURSOR = { ArrowUp: 'A', ArrowDown: 'B', ArrowRight: 'C', ArrowLeft: 'D', Home: 'H', End: 'F' };
/** @type {Record<string, number>} */
const NUMBERED = { Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21 };

/**
 * Nothing for what the browser is to handle: characters, which come as input; copying and pasting; Shift+Tab, the way out.
 * @param {{key: string, ctrlKey?: boolean, altKey?: boolean, shiftKey?: boolean, metaKey?: boolean}} event
 * @param {boolean} applicationKeys as the program asked for
 */
export function sequenceOf({ key, ctrlKey, altKey, shiftKey, metaKey }, applicationKeys) {
  if (metaKey || (shiftKey && (key === 'Tab' || key === 'Insert'))) return undefined;
  const held = 1 + (shiftKey ? 1 : 0) + (altKey ? 2 : 0) + (ctrlKey ? 4 : 0);
  if (CURSOR[key]) return held > 1 ? `\x1b[1;${held}${CURSOR[key]}` : `\x1b${applicationKeys ? 'O' : '['}${CURSOR[key]}`;
  if (NUMBERED[key]) return `\x1b[${NUMBERED[key]}${held > 1 ? `;${held}` : ''}~`;
  if (PLAIN[key]) return `${altKey ? '\x1b' : ''}${PLAIN[key]}`;
  // Both together are AltGr.
  if (ctrlKey && !altKey && !shiftKey && /^[a-uw-z[\\\] ]$/.test(key)) return String.fromCharCode(key.charCodeAt(0) & 31);
  return altKey && !ctrlKey && /^[a-z.]$/.test(key) ? `\x1b${key}` : undefined;
}

/** @param {string} text @param {boolean} bracketed whether the program wants to tell it from typing */
export function pasted(text, bracketed) {
  const lines = text.replace(/\r?\n/g, '\r').replaceAll('\x1b', '');
  return bracketed ? `\x1b[200~${lines}\x1b[201~` : lines;
}

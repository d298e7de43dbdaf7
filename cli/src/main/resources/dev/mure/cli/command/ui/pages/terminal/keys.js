// Encodes special keys and pasted text as xterm does.

/** @type {Record<string, string>} */
const SIMPLE_KEYS = { Enter: '\r', Backspace: '\x7f', Tab: '\t', Escape: '\x1b', F1: '\x1bOP', F2: '\x1bOQ', F3: '\x1bOR', F4: '\x1bOS' };
/** @type {Record<string, string>} */
const CURSOR_KEYS = { ArrowUp: 'A', ArrowDown: 'B', ArrowRight: 'C', ArrowLeft: 'D', Home: 'H', End: 'F' };
/** @type {Record<string, number>} */
const TILDE_KEYS = { Insert: 2, Delete: 3, PageUp: 5, PageDown: 6, F5: 15, F6: 17, F7: 18, F8: 19, F9: 20, F10: 21 };

/**
 * Returns undefined for keys left to the browser: characters (sent as input events), copy, paste, and Shift+Tab, which moves focus out.
 * @param {{key: string, ctrlKey?: boolean, altKey?: boolean, shiftKey?: boolean, metaKey?: boolean}} event
 * @param {boolean} applicationKeys true if the program enabled application cursor keys
 */
export function encodeKey({ key, ctrlKey, altKey, shiftKey, metaKey }, applicationKeys) {
  if (metaKey || (shiftKey && (key === 'Tab' || key === 'Insert'))) return undefined;
  const modifiers = 1 + (shiftKey ? 1 : 0) + (altKey ? 2 : 0) + (ctrlKey ? 4 : 0);
  if (CURSOR_KEYS[key])
    return modifiers > 1 ? `\x1b[1;${modifiers}${CURSOR_KEYS[key]}` : `\x1b${applicationKeys ? 'O' : '['}${CURSOR_KEYS[key]}`;
  if (TILDE_KEYS[key]) return `\x1b[${TILDE_KEYS[key]}${modifiers > 1 ? `;${modifiers}` : ''}~`;
  if (SIMPLE_KEYS[key]) return `${altKey ? '\x1b' : ''}${SIMPLE_KEYS[key]}`;
  // Ctrl+Alt is AltGr.
  if (ctrlKey && !altKey && !shiftKey && /^[a-uw-z[\\\] ]$/.test(key)) return String.fromCharCode(key.charCodeAt(0) & 31);
  return altKey && !ctrlKey && /^[a-z.]$/.test(key) ? `\x1b${key}` : undefined;
}

/** @param {string} text @param {boolean} bracketed true if the program enabled bracketed paste */
export function encodePaste(text, bracketed) {
  const lines = text.replace(/\r?\n/g, '\r').replaceAll('\x1b', '');
  return bracketed ? `\x1b[200~${lines}\x1b[201~` : lines;
}

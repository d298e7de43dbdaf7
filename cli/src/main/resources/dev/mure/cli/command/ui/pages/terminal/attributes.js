// Character attributes, as set by SGR (Select Graphic Rendition) sequences.

/**
 * @typedef {{bold?: boolean, dim?: boolean, italic?: boolean, underline?: boolean, inverse?: boolean, foreground?: string, background?: string}} Attributes
 */

/** @type {Record<number, Attributes>} */
const SIMPLE_CODES = {
  1: { bold: true },
  2: { dim: true },
  3: { italic: true },
  4: { underline: true },
  7: { inverse: true },
  22: { bold: false, dim: false },
  23: { italic: false },
  24: { underline: false },
  27: { inverse: false },
  39: { foreground: undefined },
  49: { background: undefined },
};

/** Returns the CSS colour of an entry in the 256-colour palette. @param {number} index */
function paletteColor(index) {
  if (index < 16) return `var(--ansi-${index})`;
  if (index >= 232)
    return `rgb(${Array(3)
      .fill(8 + 10 * (index - 232))
      .join(' ')})`;
  return `rgb(${[36, 6, 1]
    .map((step) => Math.floor((index - 16) / step) % 6)
    .map((level) => level && 55 + 40 * level)
    .join(' ')})`;
}

/** @param {Attributes} previous @param {number[]} params the parameters of one `CSI … m` @returns {Attributes} */
export function applySgr(previous, params) {
  let attributes = previous;
  const rest = [...params];
  for (let code = rest.shift(); code !== undefined; code = rest.shift()) {
    const [tens, ones] = [Math.floor(code / 10), code % 10];
    const layer = tens === 3 || tens === 9 ? 'foreground' : 'background';
    if (code === 0) attributes = {};
    else if (SIMPLE_CODES[code]) attributes = { ...attributes, ...SIMPLE_CODES[code] };
    else if (code === 38 || code === 48) {
      attributes = { ...attributes, [layer]: rest.shift() === 5 ? paletteColor(rest.shift() ?? 0) : `rgb(${rest.splice(0, 3).join(' ')})` };
    } else if ([3, 4, 9, 10].includes(tens) && ones < 8) attributes = { ...attributes, [layer]: paletteColor(ones + (tens > 4 ? 8 : 0)) };
  }
  return attributes;
}

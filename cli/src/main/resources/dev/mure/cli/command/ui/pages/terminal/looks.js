// How characters look: the attributes of SGR.

/** @typedef {{bold?: boolean, dim?: boolean, italic?: boolean, underline?: boolean, inverse?: boolean, ink?: string, paper?: string}} Look */

/** @type {Record<number, Look>} */
const SWITCHES = {
  1: { bold: true },
  2: { dim: true },
  3: { italic: true },
  4: { underline: true },
  7: { inverse: true },
  22: { bold: false, dim: false },
  23: { italic: false },
  24: { underline: false },
  27: { inverse: false },
  39: { ink: undefined },
  49: { paper: undefined },
};

/** One of the 256, for CSS. @param {number} index */
function colour(index) {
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

/** @param {Look} before @param {number[]} numbers of one `CSI … m` @returns {Look} */
export function lookAfter(before, numbers) {
  let look = before;
  const rest = [...numbers];
  for (let code = rest.shift(); code !== undefined; code = rest.shift()) {
    const [tens, ones] = [Math.floor(code / 10), code % 10];
    const part = tens === 3 || tens === 9 ? 'ink' : 'paper';
    if (code === 0) look = {};
    else if (SWITCHES[code]) look = { ...look, ...SWITCHES[code] };
    else if (code === 38 || code === 48) {
      look = { ...look, [part]: rest.shift() === 5 ? colour(rest.shift() ?? 0) : `rgb(${rest.splice(0, 3).join(' ')})` };
    } else if ([3, 4, 9, 10].includes(tens) && ones < 8) look = { ...look, [part]: colour(ones + (tens > 4 ? 8 : 0)) };
  }
  return look;
}

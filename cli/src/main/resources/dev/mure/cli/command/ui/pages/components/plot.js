// The geometry of a line chart.

/** Width and height of the plot area, in SVG units. */
export const PLOT_SIZE = 1000;

/** @typedef {{time: number, value?: number}} Sample */

/** Returns the top of the value axis: 1, 2 or 5 times a power of ten, and at least 1. @param {number[]} values */
export function axisMaximum(values) {
  const highest = Math.max(1, ...values);
  const power = 10 ** Math.floor(Math.log10(highest));
  return power * ([1, 2, 5].find((step) => step * power >= highest) ?? 10);
}

/**
 * Returns an SVG path that is interrupted at samples without a value. A single sample is drawn as a dot.
 * @param {Sample[]} samples @param {{from: number, to: number, max: number}} axes
 */
export function linePath(samples, { from, to, max }) {
  return samples
    .map(({ time, value }, index) => {
      if (value === undefined) return '';
      const position = `${Math.round((PLOT_SIZE * (time - from)) / (to - from))} ${Math.round(PLOT_SIZE * (1 - value / max))}`;
      return samples[index - 1]?.value === undefined ? `M${position}h0` : `L${position}`;
    })
    .join('');
}

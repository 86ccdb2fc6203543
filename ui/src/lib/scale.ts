// Round values for the scales of charts.

export interface Scale {
  top: number;
  ticks: number[]; // From 0 to `top`.
}

const SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 10_800, 21_600, 43_200];
const DAY_MS = 86_400_000;

/** The first of 1, 2, 5, 10, 20 … that reaches `value`. */
function roundUp(value: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(1, value)));
  return power * [1, 2, 5, 10].find((factor) => factor * power >= value)!;
}

function scaleOf(largest: number, step: number): Scale {
  const steps = Math.max(1, Math.ceil(largest / step));
  return { top: steps * step, ticks: Array.from({ length: steps + 1 }, (_, i) => i * step) };
}

export const countScale = (largest: number, steps: number) => scaleOf(largest, roundUp(largest / steps));

/** In milliseconds. */
export function durationScale(largest: number, steps: number): Scale {
  const least = largest / steps;
  if (least <= 1_000) return countScale(largest, steps);
  const seconds = SECONDS.find((one) => one * 1_000 >= least);
  return scaleOf(largest, seconds ? seconds * 1_000 : roundUp(least / DAY_MS) * DAY_MS);
}

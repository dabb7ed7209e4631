/** The figures of a plan as text. */

/** With as many digits as mean something. */
export const msText = (ms: number): string =>
  ms === Number.POSITIVE_INFINITY ? 'never' : ms < 10 ? ms.toFixed(1) : Math.round(ms).toString();
/** Rounded down: 99.995 % are not 100 %. */
export const upText = (unavailable: number): string => {
  if (unavailable === 0 || unavailable === 1) return `${100 * (1 - unavailable)} %`;
  const digits = Math.max(0, Math.ceil(-Math.log10(unavailable)) - 2);
  return `${(Math.floor((1 - unavailable) * 10 ** (digits + 2)) / 10 ** digits).toFixed(digits)} %`;
};

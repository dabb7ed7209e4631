/** Small helpers that all views use: classes, colours, shapes and durations. */
import type { JSX } from 'preact';

export const clamp = (value: number, least: number, most: number): number => Math.min(most, Math.max(least, value));

export const classes = (...names: readonly (string | false | undefined)[]): string => names.filter(Boolean).join(' ');

const HUES = 5;

/** The class that sets `--hue` for an epoch. */
export const hueOf = (epoch: number | undefined): string =>
  `hue-${epoch === undefined || epoch < 1 ? 0 : ((Math.floor(epoch) - 1) % HUES) + 1}`;

export const CROWN = 'M-7 4-8-4-3.5-.5 0-6 3.5-.5 8-4 7 4Z';

export const cross = (x: number, y: number, r: number): string => `M${x - r} ${y - r}l${2 * r} ${2 * r}m0 ${-2 * r}l${-2 * r} ${2 * r}`;

/** A duration, with a space that does not break. */
export function duration(us: number): string {
  if (us < 999_500) return `${us < 10_000 && us > 0 ? (us / 1000).toFixed(1) : Math.round(us / 1000)}\u00a0ms`;
  return `${(us / 1_000_000).toFixed(1)}\u00a0s`;
}

export const shortened = (text: string, most: number): string => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

type Pressable = Pick<JSX.IntrinsicElements['g'], 'role' | 'tabindex' | 'aria-label' | 'onClick' | 'onKeyDown'>;

/** Makes a shape of an SVG a button. `press` learns whether Shift was held. */
export function pressable(label: string, press: (shift: boolean) => void): Pressable {
  return {
    role: 'button',
    tabindex: 0,
    'aria-label': label,
    onClick: (event) => press(event.shiftKey),
    onKeyDown(event) {
      if (event.key !== 'Enter' && event.key !== ' ') return;
      event.preventDefault();
      press(event.shiftKey);
    },
  };
}

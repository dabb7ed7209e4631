/** Light or dark: what the reader chose, else what the system says. Canvases get their colours from the style sheet. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { faultColour, okabeIto, type Theme } from './palette.ts';

export type ThemeChoice = 'auto' | 'light' | 'dark';

const KEPT = 'lightcone-report-theme';
const dark = matchMedia('(prefers-color-scheme: dark)');

/** Storage may be denied to a file that was opened from a disk. */
export function keptTheme(): ThemeChoice {
  try {
    const kept = localStorage.getItem(KEPT);
    return kept === 'light' || kept === 'dark' ? kept : 'auto';
  } catch {
    return 'auto';
  }
}

export function keepTheme(theme: ThemeChoice): void {
  try {
    if (theme === 'auto') localStorage.removeItem(KEPT);
    else localStorage.setItem(KEPT, theme);
  } catch {
    // It holds for this page then.
  }
}

/** Switches the page to a theme, and returns its colours. */
function applyTheme(name: Theme['name']): Theme {
  const { style, dataset } = document.documentElement;
  dataset.theme = name;
  for (const [hue, colour] of Object.entries({ ...okabeIto, 'fault-band': faultColour })) style.setProperty(`--${hue}`, colour);
  const probe = document.body.appendChild(document.createElement('span'));
  const read = (token: string): string => {
    probe.style.color = `var(--${token})`;
    return getComputedStyle(probe).color;
  };
  const grounds = { ground: read('panel'), raised: read('raised'), line: read('line') };
  const theme = { name, ...grounds, text: read('ink'), muted: read('soft'), accent: read('hue-1'), fault: read('fault') };
  probe.remove();
  return theme;
}

/** Follows the system while nothing is chosen. */
export function useTheme(chosen: ThemeChoice): Theme {
  const [, redraw] = useState(0);
  useEffect(() => {
    const changed = (): void => redraw((count) => count + 1);
    dark.addEventListener('change', changed);
    return () => dark.removeEventListener('change', changed);
  }, []);
  const name = chosen === 'auto' ? (dark.matches ? 'dark' : 'light') : chosen;
  return useMemo(() => applyTheme(name), [name]);
}

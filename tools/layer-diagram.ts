/** The layers of the modules as a text diagram: the highest layer first, pure modules on the left. */
import { isPure, layers } from './modules.ts';

const shownAs: { readonly [module: string]: string } = { protocols: 'protocols/*', verify: '*/verify' };

export function layerDiagram(): string {
  const cell = (layer: number, pure: boolean): string =>
    Object.keys(layers)
      .filter((module) => layers[module] === layer && (module === 'verify' || isPure(module)) === pure)
      .map((module) => shownAs[module] ?? module)
      .sort()
      .join(' ');
  const numbers = [...new Set(Object.values(layers))].sort((a, b) => b - a);
  const rows = [
    ['', 'pure: runs in a browser', 'with I/O'],
    ...numbers.map((layer) => [String(layer), cell(layer, true), cell(layer, false)]),
  ];
  const widths = [0, 1, 2].map((column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)));
  const rule = (left: string, middle: string, right: string): string =>
    left + widths.map((width) => '─'.repeat(width + 2)).join(middle) + right;
  const [head, ...body] = rows.map((row) => `│ ${row.map((text, column) => text.padEnd(widths[column] ?? 0)).join(' │ ')} │`);
  return ['```text', rule('┌', '┬', '┐'), head, rule('├', '┼', '┤'), ...body, rule('└', '┴', '┘'), '```'].join('\n');
}

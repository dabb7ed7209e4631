/** For tests: the commands that the README, the manual and the examples show, as somebody would type them in a fresh clone. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../tools/modules.ts';
import { allFiles } from '../tidy/source.ts';

export interface ShownCommand {
  readonly page: string;
  /** The words behind `npx lightcone`. */
  readonly words: readonly string[];
}

const pages = allFiles().filter((path) =>
  /^(README\.md|docs\/(guides\/.*|reference\/(?!commands\.).*|testing\/.*|troubleshooting)\.md|examples\/.*README\.md)$/.test(path),
);

export const shownCommands: readonly ShownCommand[] = pages.flatMap((page) => {
  const blocks = readFileSync(join(root, page), 'utf8').matchAll(/^```(?:sh|console)\n([\s\S]*?)^```/gm);
  const lines = [...blocks].flatMap(([, block = '']) => block.replaceAll('\\\n', ' ').split('\n'));
  return lines.flatMap((line) => {
    const [, typed] = /^(?:\$ )?npx lightcone +([^#>|]*)/.exec(line) ?? [];
    return typed === undefined ? [] : [{ page, words: typed.trim().split(/ +/) }];
  });
});

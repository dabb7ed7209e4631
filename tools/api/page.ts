/** The API reference: the names of the root entry, and every other name that the README or the manual imports. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { allFiles } from '../../test/tidy/source.ts';
import { root } from '../modules.ts';
import { type Declaration, declarationOf, exportedNames } from './declarations.ts';

interface Use {
  readonly entry: string;
  readonly name: string;
  readonly page: string;
}

function usesInPages(): Use[] {
  const pages = allFiles().filter(
    (path) => /^(README|docs\/tutorial|docs\/(guides|formulas|reference)\/.*)\.md$/.test(path) && path !== 'docs/reference/api.md',
  );
  return pages
    .sort()
    .flatMap((page) =>
      [...readFileSync(join(root, page), 'utf8').matchAll(/import (?:type )?\{([^}]*)\} from '(lightcone[^']*)'/g)].flatMap(
        ([, list = '', entry = '']) => [...list.matchAll(/(?:type )?(\w+)(?: as \w+)?/g)].map(([, name = '']) => ({ entry, name, page })),
      ),
    );
}

const sortedSet = (items: readonly string[]): string[] => [...new Set(items)].sort((a, b) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1));

/** The documented names of each entry point, the root entry first. A name of the root entry is documented only there. */
export function documentedNames(uses: readonly Use[] = usesInPages()): Map<string, Declaration[]> {
  const inRoot = exportedNames('lightcone');
  const others = uses.filter(({ name }) => !inRoot.includes(name));
  const namesOf = (entry: string): readonly string[] =>
    entry === 'lightcone' ? inRoot : others.filter((use) => use.entry === entry).map(({ name }) => name);
  const entries = sortedSet(['lightcone', ...others.map(({ entry }) => entry)]);
  return new Map(entries.map((entry) => [entry, sortedSet(namesOf(entry)).map((name) => declarationOf(entry, name))]));
}

function section({ name, summary, parameters, members }: Declaration, pages: readonly string[]): string {
  const links = sortedSet(pages).map((page) => `[${posix.basename(page, '.md')}](${posix.relative('docs/reference', page)})`);
  return [
    `### ${name}`,
    parameters === null ? summary : `\`${name}(${parameters.join(', ')})\`: ${summary}`,
    ...(members.length === 0 ? [] : [`Members: ${members.map((member) => `\`${member}\``).join(', ')}.`]),
    ...(links.length === 0 ? [] : [`See ${links.join(', ')}.`]),
  ].join('\n');
}

const introduction = `# API

\`lightcone\` has the names that most Node.js programs start with. Each of them is also in the entry point of its module, such as
\`lightcone/crdt\`. Import from there in a browser, in a simulated service, and where start-up time matters: the root entry loads all of
its modules. Like \`lightcone/programs\`, it also raises Vitest's default timeout to five minutes.

When you bundle for Node.js, mark \`pg\`, \`ws\`, \`highs\` and \`@nats-io/*\` as external. The testing tools start files of the package, so do not bundle those.

This page lists the root entry and the names that the manual imports. The package's declarations, which your editor shows, have the types, describe each member
and option, and give an example for each name of the root entry. The entry points export more names, of which your editor strikes out the internal ones as deprecated.
Every exported name stays in later releases. \`npm run docs\` generates this page from the source.`;

export function apiPage(): string {
  const uses = usesInPages();
  const entries = [...documentedNames(uses)];
  const pagesUsing = (wanted: string): string[] => uses.filter(({ name }) => name === wanted).map(({ page }) => page);
  const sections = entries.flatMap(([entry, names]) => [`## ${entry}`, ...names.map((one) => section(one, pagesUsing(one.name)))]);
  return `${[introduction, ...sections].join('\n\n')}\n`;
}

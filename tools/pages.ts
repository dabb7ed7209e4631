/** The generated pages: each function turns the current text of a page into the correct one. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { planReference, planSchema } from '../src/production/plan/index.ts';
import { watchReference, watchSchema } from '../src/production/watch/index.ts';
import { EXCUSES } from '../src/services/race-search/index.ts';
import { usedModules } from '../test/tidy/imports.ts';
import { readSources } from '../test/tidy/source.ts';
import { apiPage } from './api/page.ts';
import { benchPage } from './bench-page.ts';
import { newestRecords } from './bench-record.ts';
import { drillTableText } from './drills/table/table.ts';
import { effectWordsFile } from './effect-words.ts';
import { errorsPage } from './errors-page.ts';
import { levelTable } from './levels.ts';
import { builtModules, isPure, layerOf, root } from './modules.ts';
import { proofTable } from './proofs/record.ts';
import { protocolCostsPage } from './protocol-costs/page.ts';
import { raftPaperPage } from './raft-paper.ts';
import { alertsPage, commandsPage, systemsPage } from './reference-pages.ts';
import { searchLimitTable } from './search-limits.ts';

/** The first sentence of a module's README. */
function purpose(module: string): string {
  const text = readFileSync(join(root, 'src', module, 'README.md'), 'utf8').replace(/^#.*\n+/, '');
  const paragraph = (text.split(/\n\s*\n/)[0] ?? '').replace(/\s+/g, ' ').trim();
  return /^.*?[.:](?=\s|$)/.exec(paragraph)?.[0]?.replace(/:$/, '.') ?? paragraph;
}

function moduleList(): string {
  const sources = readSources();
  const items = builtModules().map((module) => {
    const used = module === 'api' ? ['all that have an entry point'] : [...usedModules(sources, module)].sort();
    const others = used.filter((name) => !name.startsWith('base/'));
    const imports = others.length === 0 ? '' : ` Imports ${others.join(', ')}.`;
    return `* \`${module}\` (${layerOf(module)}${isPure(module) ? ', pure' : ''}): ${purpose(module)}${imports}`;
  });
  return items.join('\n');
}

/** Replaces what stands between `<!-- name -->` and `<!-- /name -->`. */
function between(page: string, name: string, content: string): string {
  const [start, end] = [`<!-- ${name} -->`, `<!-- /${name} -->`];
  const from = page.indexOf(start);
  const to = page.indexOf(end);
  if (from < 0 || to < from) throw new Error(`the page has no ${start} ... ${end}`);
  return `${page.slice(0, from + start.length)}\n${content}\n${page.slice(to)}`;
}

function excuseTable(): string {
  const rows = Object.entries(EXCUSES).map(([id, { basis, reason }]) => `| \`${id}\` | ${basis} | ${reason} |`);
  return ['| id | basis | reason |', '|---|---|---|', ...rows].join('\n');
}

export const pages: { readonly [path: string]: (before: string) => string } = {
  'docs/reference/alerts.md': alertsPage,
  'docs/reference/api.md': apiPage,
  'docs/reference/commands.md': commandsPage,
  'docs/reference/protocol-costs.md': protocolCostsPage,
  'docs/reference/errors.md': errorsPage,
  'docs/reference/plan.md': planReference,
  'docs/reference/plan.schema.json': () => `${JSON.stringify(planSchema, null, 2)}\n`,
  'docs/reference/raft-paper.md': raftPaperPage,
  'docs/reference/systems.md': systemsPage,
  'docs/reference/watch.md': watchReference,
  'docs/reference/watch.schema.json': () => `${JSON.stringify(watchSchema, null, 2)}\n`,
  'src/verdicts/report/effect-words.ts': effectWordsFile,
  'bench/README.md': () => benchPage(newestRecords()),
  'docs/guides/stores-without-a-leader.md': (before) => between(before, 'levels', levelTable()),
  'docs/reference/search-time.md': (before) => between(before, 'limits', searchLimitTable()),
  'docs/reference/serial-differences.md': (before) => between(before, 'excuses', excuseTable()),
  'test/drills.md': (before) => between(before, 'drills', drillTableText()),
  'docs/testing/real-systems.md': (before) => between(before, 'proofs', proofTable()),
  'docs/reference/modules.md': (before) => between(before, 'modules', moduleList()),
};

/** The pages that take seconds to generate. slow-pages.ci.ts checks them; `npm test` checks the others. */
export const slowPages: readonly string[] = [
  'docs/reference/modules.md',
  'docs/reference/protocol-costs.md',
  'docs/guides/stores-without-a-leader.md',
];

/** Up to 46d25837, each module was a folder of `src`. Symbolic links give such a tree the paths that the benchmarks import. */
import { existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { builtModules } from '../../tools/modules.ts';

/** The other modules have kept their names. */
const FORMER_NAMES: { readonly [folder: string]: string } = {
  simulator: 'simulation',
  'protocols/case-studies': 'cases',
  'libraries/event-store': 'events',
  'libraries/crdt-sync': 'sync',
  'libraries/voting': 'vote-http',
  'libraries/real-time-host': 'host',
  'clusters/adapters': 'systems',
  'clusters/suites': 'runner',
  'production/plan': 'planner',
  'production/watch': 'monitor',
  'production/recover': 'recovery',
  'services/wire': 'traffic',
  'services/database-changes': 'contents',
  'services/race-search': 'comparison',
  'services/real-runner': 'processes',
  'services/simulated-runner': 'programs',
  'services/project-reader': 'project',
  'api/built-in-protocols': 'catalog',
};

export function linkFormerFolders(tree: string): void {
  for (const folder of builtModules().map((module) => module.split('/').slice(0, 2).join('/'))) {
    const present = join(tree, 'src', folder);
    const former = join(tree, 'src', FORMER_NAMES[folder] ?? basename(folder));
    if (existsSync(present) || !existsSync(former)) continue;
    mkdirSync(dirname(present), { recursive: true });
    symlinkSync(former, present, 'junction');
  }
}

/** What `lightcone watch export` takes. Its code (watch-export.ts) loads much more, which watching does not need. */
import type { Option } from '../shell/verb.ts';

export const exportOptions: readonly Option[] = [
  { name: 'from', kind: 'text', value: 'TIME', summary: 'export: the beginning, such as 2026-12-22T05:00Z; default: all that is recorded' },
  { name: 'until', kind: 'text', value: 'TIME', summary: 'export: the end' },
  { name: 'cluster', kind: 'text', value: 'NAME', summary: 'export: the cluster, if several are recorded' },
];

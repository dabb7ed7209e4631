/** How many races of the zoo get a remedy that was tried, whether it holds in the service's own code, and what the trials cost (zoo/README.md). */
import { simulate } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { buggy, programOf } from './zoo/catalog.ts';
import { isRightFinding, type Row } from './zoo/figures.ts';
import { SQL_RACES, writeRemedied } from './zoo/remedied.ts';
import { runZoo } from './zoo/rows.ts';

export const name = 'remedies';

interface Result {
  readonly service: string;
  readonly kind: string;
  readonly namesLine: boolean;
  /** Present if a remedy works. */
  readonly tried?: { readonly cpuRatio: number; readonly verdictAfterEdit: string };
}

async function resultOf({ service, result }: Row): Promise<Result> {
  const [remedy] = result?.findings.find((finding) => isRightFinding(service, finding))?.remedies ?? [];
  const common = { service: service.name, kind: remedy?.kind ?? 'none', namesLine: /\.js:\d/.test(remedy?.advice ?? '') };
  if (result === undefined || remedy?.status !== 'works') return common;
  const edited = writeRemedied(service.name, remedy.kind);
  const [without, after] = await Promise.all([
    simulate(programOf(service), { seeds: 1, triesRemedies: false }),
    edited === null ? null : simulate(edited, { seeds: 1 }),
  ]);
  return { ...common, tried: { cpuRatio: result.cpuSeconds / without.cpuSeconds, verdictAfterEdit: after?.verdict ?? 'not written' } };
}

function shareOf(metric: string, bar: string, all: readonly Result[], counts: (result: Result) => boolean): Figure {
  const { length } = all.filter(counts);
  return { metric, bar, value: Math.round((100 * length) / all.length), unit: '% of services', note: `${length} of ${all.length}` };
}

export async function run(): Promise<Figure[]> {
  const results: Result[] = [];
  for (const row of await runZoo(buggy, (program) => simulate(program, { seeds: 1 }))) results.push(await resultOf(row));
  const isTried = ({ tried }: Result): boolean => tried !== undefined;
  const [sqlRaces, untried] = [results.filter(({ service }) => SQL_RACES.includes(service)), results.filter((each) => !isTried(each))];
  const worstRatio = Math.max(...results.map(({ tried }) => tried?.cpuRatio ?? 0));
  return [
    shareOf('races between SQL statements with a remedy that was tried', '>= 70', sqlRaces, isTried),
    shareOf('other bugs with a suggestion that names a line', '>= 100', untried, ({ namesLine }) => namesLine),
    shareOf(
      'services that pass with their remedy written in',
      '>= 100',
      results.filter(isTried),
      ({ tried }) => tried?.verdictAfterEdit === 'pass',
    ),
    { metric: 'CPU with trials against CPU without, at worst', bar: '<= 2', value: Number(worstRatio.toFixed(2)), unit: 'x' },
    ...results.map(({ service, kind, tried }) => ({
      metric: service,
      value: Number(tried !== undefined),
      unit: 'tried',
      note: tried === undefined ? kind : `${kind}; ${tried.cpuRatio.toFixed(2)}x CPU; written in: ${tried.verdictAfterEdit}`,
    })),
  ];
}

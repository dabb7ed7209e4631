/** The bars of the zoo, and a line for each service. A service that did not run counts against its bar. */
import { type Finding, isCrash, type Simulation, textOf } from '../command/simulate.ts';
import type { Figure } from '../measure.ts';
import type { Service } from './catalog.ts';

export interface Row {
  readonly service: Service;
  readonly result: Simulation | undefined;
}

const REASON_CHARACTERS = 160;

const isBuggy = ({ service }: Row): boolean => service.reason !== undefined;

/** No service has a bug that is a crash, although the text of one may name the same table. */
const isRightFinding = ({ reason }: Service, finding: Finding): boolean => !isCrash(finding) && reason?.test(textOf(finding)) === true;

function isRight(row: Row): boolean {
  const { service, result } = row;
  if (result === undefined) return false;
  if (isBuggy(row)) return result.findings.some((finding) => isRightFinding(service, finding));
  return result.verdict === 'pass' && result.findings.length === 0;
}

export function describeRow(row: Row): string {
  if (row.result === undefined) return 'not run';
  const { verdict, findings, message, cpuSeconds } = row.result;
  const [right, wrong] = isBuggy(row) ? ['found', 'MISSED'] : ['passes', 'FALSE ALARM'];
  const why = message.replace(/[\s|`]+/g, ' ').slice(0, REASON_CHARACTERS);
  const details = findings.length > 0 ? findings.map(({ name }) => name).join(', ') : verdict === 'pass' ? '' : `${verdict}: ${why}`;
  return `${isRight(row) ? right : wrong} (${cpuSeconds.toFixed(1)} CPU s)${details === '' ? '' : `: \`${details}\``}`;
}

function share(
  counted: readonly Row[],
  all: readonly Row[],
): { readonly value: number; readonly unit: '% of services'; readonly note: string } {
  const notRun = all.filter(({ result }) => result === undefined).length;
  return {
    value: Math.round((1000 * counted.length) / all.length) / 10,
    unit: '% of services',
    note: `${counted.length} of ${all.length}${notRun === 0 ? '' : `; ${notRun} did not run`}`,
  };
}

export function figuresOf(rows: readonly Row[]): Figure[] {
  const buggy = rows.filter(isBuggy);
  const correct = rows.filter((row) => !isBuggy(row));
  const alarms = correct.filter((row) => !isRight(row));
  return [
    { metric: 'bugs found without `check`, for the right reason', bar: '>= 90', ...share(buggy.filter(isRight), buggy) },
    { metric: 'correct services with a finding, or without PASS', bar: '<= 10', ...share(alarms, correct) },
    ...rows
      .filter(({ result }) => result !== undefined)
      .map((row) => ({ metric: row.service.name, value: Number(isRight(row)), unit: 'right', note: describeRow(row) })),
  ];
}

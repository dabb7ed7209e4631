/** The bars of the zoo, and a line for each service. A service that did not run counts against its bar. */
import { type Finding, isCrash, type Simulation, textOf } from '../command/simulate.ts';
import type { Figure } from '../measure.ts';
import type { Service } from './catalog.ts';

export interface Row {
  readonly service: Service;
  readonly result: Simulation | undefined;
}

const REASON_CHARACTERS = 160;
const ROLES = ['first', 'harmful'] as const;

const isBuggy = ({ service }: Row): boolean => service.reason !== undefined;

/** No service has a bug that is a crash, although the text of one may name the same table. */
export const isRightFinding = ({ reason }: Service, finding: Finding): boolean =>
  !isCrash(finding) && reason?.test(textOf(finding)) === true;

/** What the finding blames, if that is not the labelled cause. A role without a statement has the empty text. */
export function wrongCauseOf({ cause: label }: Service, { cause }: Finding): string | null {
  if (!cause || label === undefined) return 'none';
  const textsOf = (role: string): readonly string[] => {
    const texts = cause.statements.filter((each) => each.role === role).map(({ text }) => text);
    return texts.length === 0 ? [''] : texts;
  };
  const isLabelled =
    'kind' in label ? cause.kind === label.kind : ROLES.every((role) => textsOf(role).every((text) => label[role].test(text)));
  return isLabelled ? null : [cause.kind, ...ROLES.map((role) => `${role}: ${textsOf(role).join(', ') || 'none'}`)].join('; ');
}

const wrongCausesIn = ({ service, result }: Row): readonly string[] =>
  (result?.findings ?? []).filter((finding) => isRightFinding(service, finding)).flatMap((finding) => wrongCauseOf(service, finding) ?? []);

const forTable = (text: string): string => text.replace(/[\s|`]+/g, ' ');

function isRight(row: Row): boolean {
  const { service, result } = row;
  if (result === undefined) return false;
  if (isBuggy(row)) return result.findings.some((finding) => isRightFinding(service, finding));
  return result.verdict === 'pass' && result.findings.length === 0;
}

export function describeRow(row: Row): string {
  if (row.result === undefined) return 'not run';
  const { verdict, findings, review, message, cpuSeconds } = row.result;
  const [right, wrong] = isBuggy(row) ? ['found', 'MISSED'] : ['passes', 'FALSE ALARM'];
  const why = forTable(message).slice(0, REASON_CHARACTERS);
  const details = findings.length > 0 ? findings.map(({ name }) => name).join(', ') : verdict === 'pass' ? '' : `${verdict}: ${why}`;
  const toReview = review.length === 0 ? '' : `; to review: \`${review.join(', ')}\``;
  const causes = wrongCausesIn(row).map((cause) => `; WRONG CAUSE: \`${forTable(cause)}\``);
  return `${isRight(row) ? right : wrong} (${cpuSeconds.toFixed(1)} CPU s)${details === '' ? '' : `: \`${details}\``}${causes.join('')}${toReview}`;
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

const figuresOfServices = (rows: readonly Row[]): Figure[] =>
  rows
    .filter(({ result }) => result !== undefined)
    .map((row) => ({ metric: row.service.name, value: Number(isRight(row)), unit: 'right', note: describeRow(row) }));

export function figuresOf(rows: readonly Row[]): Figure[] {
  const buggy = rows.filter(isBuggy);
  const correct = rows.filter((row) => !isBuggy(row));
  const explained = buggy.filter((row) => isRight(row) && wrongCausesIn(row).length === 0);
  const alarms = correct.filter((row) => !isRight(row));
  const lines = correct.flatMap(({ result }) => result?.review ?? []).length;
  const hasAllResults = correct.every(({ result }) => result !== undefined);
  const perService = {
    value: Math.round((100 * lines) / correct.length) / 100,
    unit: 'lines' as const,
    note: `${lines} in ${correct.length} services`,
  };
  return [
    { metric: 'bugs found without `check`, for the right reason', bar: '>= 90', ...share(buggy.filter(isRight), buggy) },
    { metric: 'correct services with a finding, or without PASS', bar: '<= 10', ...share(alarms, correct) },
    ...(hasAllResults ? [{ metric: 'lines under "To review" for each correct service', bar: '<= 1', ...perService }] : []),
    { metric: 'causes with the right statements', bar: '>= 100', ...share(explained, buggy) },
    ...figuresOfServices(rows),
  ];
}

/** The bugs include those that need a fault, which `--quick` leaves out. */
export function quickFiguresOf(rows: readonly Row[]): Figure[] {
  const buggy = rows.filter(isBuggy);
  const correct = rows.filter((row) => !isBuggy(row));
  const alarms = correct.filter((row) => !isRight(row));
  return [
    { metric: 'bugs found with --quick, for the right reason', bar: '>= 80', ...share(buggy.filter(isRight), buggy) },
    { metric: 'correct services with a finding, or without PASS', bar: '<= 10', ...share(alarms, correct) },
    ...figuresOfServices(rows),
  ];
}

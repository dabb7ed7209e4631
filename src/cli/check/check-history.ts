/** `lightcone check --history FILE` checks whether a recorded history keeps its promise. */

import { parseJson, type Value } from '../../base/core/index.ts';
import { type CheckProgress, checkHistory, historyDocument } from '../../clusters/suites/index.ts';
import { parseBudget } from '../../verdicts/checkers/index.ts';
import { exitCodeOf, renderJson, renderJunit, renderText } from '../../verdicts/report/index.ts';
import { htmlReport } from '../../verdicts/report/node/index.ts';
import type { TimeUnit, TraceFormat } from '../../verdicts/trace/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { refuseExisting, writeOutput } from '../shell/output-file.ts';
import { annotate, fitted, summarise, verbatim } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';

const flags = ['keyed', 'failed-cas-compared', 'negative-balances'] as const;
const texts = ['format', 'time-unit', 'model', 'level', 'initial', 'budget'] as const;

export async function checkRecorded(path: string, args: Arguments, io: Io): Promise<number> {
  const budget = args.text('budget');
  const limits = budget === undefined ? undefined : parseBudget(budget);
  const format = args.text('format') as TraceFormat | undefined;
  const timeUnit = args.text('time-unit') as TimeUnit | undefined;
  const model = args.text('model');
  const level = args.text('level');
  const initial = initialValue(args.text('initial'));
  const junit = args.text('junit');
  const html = args.text('html');
  refuseExisting(junit);
  refuseExisting(html);
  const report = await checkHistory({
    path,
    ...(args.has('keyed') ? { keyed: true } : {}),
    ...(args.has('failed-cas-compared') ? { failedCasCompared: true } : {}),
    ...(format === undefined ? {} : { format }),
    ...(timeUnit === undefined ? {} : { timeUnit }),
    ...(model === undefined ? {} : { model }),
    ...(level === undefined ? {} : { level }),
    ...(args.has('negative-balances') ? { negativeBalances: true } : {}),
    ...(initial === undefined ? {} : { initial }),
    ...(limits === undefined ? {} : { budget: limits }),
    keepMessages: html !== undefined,
    rerun: rerun(path, args),
    nowMs: () => io.nowMs(),
    stopped: () => io.signal.aborted,
    progress: (progress) => {
      const text = tell(progress);
      io.progress(text);
      // While it is read nothing is decided: there is nothing to report.
      if (progress.stage === 'read') io.breathe(() => text);
    },
  });
  const text = renderText(report);
  io.out(args.has('json') ? renderJson(report).trimEnd() : fitted(text, io.reportWidth));
  summarise(io, verbatim(text));
  for (const { check: name, result } of report.checks) {
    if (result.verdict === 'violation') annotate(io, `lightcone ${name}`, result.anomalies[0]?.message ?? name);
  }
  // Last: a full disk takes nothing away from what was said.
  if (junit !== undefined) writeOutput(junit, renderJunit(report));
  if (html !== undefined) writeOutput(html, htmlReport(historyDocument(report)));
  return exitCodeOf(report.verdict, report.interrupted);
}

function initialValue(json: string | undefined): Value | undefined {
  if (json === undefined) return undefined;
  const value = parseJson(json);
  if (value !== undefined) return value as Value;
  throw usageError(`--initial takes a JSON value such as 0, null or '"a"', not ${JSON.stringify(json)}`, { given: json });
}

function tell({ stage, bytes, totalBytes, operations, check: checker }: CheckProgress): string {
  if (stage === 'check') return `checking ${checker} of ${operations} operations`;
  const share = totalBytes === null || totalBytes === 0 ? `${(bytes / 1e6).toFixed(0)} MB` : `${Math.floor((bytes / totalBytes) * 100)} %`;
  return `reading: ${share}, ${operations} operations`;
}

function rerun(path: string, args: Arguments): string {
  const given = [['history', path], ...texts.map((name) => [name, args.text(name)]), ...flags.map((name) => [name, args.has(name)])];
  return rerunCommand(['check'], Object.fromEntries(given));
}

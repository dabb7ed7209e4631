/** The HTML page for a run on a real system. It includes the nodes' logs if their times can be placed in the trace. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { effectsInWords, type LogLine, type NodeLog } from '../../../verdicts/report/index.ts';
import { htmlReport } from '../../../verdicts/report/node/index.ts';
import { historyDocument } from '../html-sources.ts';
import type { SystemReport } from './system-report.ts';

/** The part of each log that is read. The page selects from these lines. */
const LOG_BYTES = 8 << 20;
const STAMP = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?/;

function linesOf(path: string, startedMs: number): LogLine[] {
  const bytes = readFileSync(path);
  const lines = bytes
    .subarray(Math.max(0, bytes.length - LOG_BYTES))
    .toString('utf8')
    .split('\n');
  return lines.flatMap((text): LogLine[] => {
    if (text === '') return [];
    const stamp = STAMP.exec(text)?.[0].replace(',', '.');
    const timeNs = stamp === undefined ? Number.NaN : Math.round((Date.parse(stamp) - startedMs) * 1e6);
    return [Number.isNaN(timeNs) ? { text } : { text, timeNs }];
  });
}

function logsOf(folder: string, node: string, startedMs: number): NodeLog[] {
  try {
    const files = readdirSync(join(folder, node), { recursive: true, encoding: 'utf8' }).filter((path) => path.endsWith('.log'));
    const readable = files.map((path) => join(folder, node, path)).filter((path) => statSync(path).isFile());
    return [{ node, lines: readable.flatMap((path) => linesOf(path, startedMs)) }];
  } catch {
    return [];
  }
}

export function systemReportHtml(report: SystemReport): string {
  const { facts, scenario, system, promise, bites } = report;
  const page = historyDocument(report);
  const effects = effectsInWords(bites).join('; ');
  return htmlReport({
    ...page,
    title: `${system}: ${scenario.name}`,
    scenario,
    seed: scenario.seed,
    versions: { ...page.versions, [system]: facts.version },
    environment: { ...page.environment, promise, ...(effects === '' ? {} : { faults: effects }), directory: facts.directory.path },
    logs: scenario.nodes.flatMap(({ name }) => logsOf(facts.directory.path, name, facts.startedAtMs)),
  });
}

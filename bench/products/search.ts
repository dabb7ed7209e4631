/** Runs `lightcone check` on a recorded product, and keeps the last report of each search and build. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { runNode } from '../command/run-node.ts';
import { sampleWaiting, type Waiting } from '../command/waiting.ts';
import { writeAimedDefinition } from './aimed-definition.ts';
import { folderOf } from './cache.ts';
import { knownRacesOf, type Product } from './product.ts';
import { type Mode, projectOf } from './settings.ts';

export interface Statement {
  readonly role: string;
  readonly text: string;
  /** Absent in the reports of 46d25837. */
  readonly table?: string | null;
}

export interface Finding {
  readonly name: string;
  readonly aliases?: readonly string[];
  readonly summary: string;
  readonly cause?: { readonly statements: readonly Statement[] } | null;
}

interface Report {
  readonly verdict: string;
  readonly findings: readonly Finding[];
  /** What the search did not reach. */
  readonly left: readonly unknown[];
  readonly comparison?: { readonly experiments: number; readonly remedy_experiments?: number; readonly left_out?: string };
}

export interface Search {
  readonly product: Product;
  readonly build: string;
  readonly mode: Mode;
  /** Such as `editPage+movePage`. Null unless the search is aimed. */
  readonly pair: string | null;
}

export interface SearchResult {
  readonly options: readonly string[];
  readonly wallSeconds: number;
  readonly cpuSeconds: number;
  /** By the name under which a finding was first printed. */
  readonly secondsUntil: Readonly<Record<string, number>>;
  /** It was interrupted once it had printed all known races. */
  readonly wasInterrupted?: boolean;
  /** Absent in `aimed` mode. */
  readonly waiting?: Waiting | undefined;
  /** The lines of standard error, each with its second. */
  readonly log?: readonly string[];
  readonly report: Report;
}

const fileOf = ({ product, build, mode, pair }: Search): string => join(folderOf(product, 'reports'), build, `${pair ?? mode}.json`);

/** Returns null if the search has not run, or has failed. */
export const loadResult = (search: Search): SearchResult | null =>
  existsSync(fileOf(search)) ? JSON.parse(readFileSync(fileOf(search), 'utf8')) : null;

function parseReport(stdout: string): Report | null {
  try {
    const report: Report = JSON.parse(stdout);
    return Array.isArray(report.findings) ? report : null;
  } catch {
    return null;
  }
}

/** 46d25837 lets a service write to the real files, so searches cannot share a folder. */
async function inCopyOfProject<T>(project: string, use: (copy: string) => Promise<T>): Promise<T> {
  const copy = mkdtempSync(`${project}-`);
  try {
    cpSync(project, copy, { recursive: true });
    return await use(copy);
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
}

export async function runSearch(search: Search, command: string, options: readonly string[], stopsEarly: boolean): Promise<void> {
  const { product, mode, pair } = search;
  const file = fileOf(search);
  const project = folderOf(product, projectOf(search.build));
  const aim = pair === null ? ['./program.mjs'] : [writeAimedDefinition(project, pair), '--only', `race:${pair}`];
  const faults = mode === 'quick' ? [] : ['--faults', 'none'];
  const args = [command, 'check', ...aim, ...faults, '--parallel', '1', '--json', ...options];
  const startMs = performance.now();
  const elapsedSeconds = (): number => (performance.now() - startMs) / 1000;
  const secondsUntil: Record<string, number> = {};
  const known = knownRacesOf(product);
  const log: string[] = [];
  const confirmed = new Set<string>();
  const noteLine = (line: string): boolean => {
    log.push(`${elapsedSeconds().toFixed(1)} ${line}`);
    const name = /^found (\S+) /.exec(line)?.[1];
    if (name !== undefined) secondsUntil[name] ??= elapsedSeconds();
    if (name !== undefined && !line.includes('(not confirmed yet')) confirmed.add(name);
    return stopsEarly && mode === 'whole' && known.every(({ names }) => names.some((each) => confirmed.has(each)));
  };
  const running = inCopyOfProject(project, (copy) => runNode(args, copy, { interruptsAt: noteLine }));
  const waiting = mode === 'aimed' ? undefined : await sampleWaiting(running);
  const { stdout, stderr, cpuSeconds, wasInterrupted } = await running;
  const report = parseReport(stdout);
  if (report === null) {
    rmSync(file, { force: true });
    console.log(`  ${product.name}: the search ended without a report:\n${stdout}${stderr}`);
    return;
  }
  const result: SearchResult = { options, wallSeconds: elapsedSeconds(), cpuSeconds, secondsUntil, wasInterrupted, waiting, log, report };
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, JSON.stringify(result, null, 2));
}

/** `lightcone simulate --scenario FILE` runs one scenario on the simulator and judges it by its checks. */

import { LightconeError, nearest, type Value } from '../../base/core/index.ts';
import { placeInScenarioFile, readReplayFile, readScenarioFile, scenarioDocument } from '../../clusters/suites/index.ts';
import type { JudgedScenario, Subject } from '../../simulator/index.ts';
import { judgeScenario, smallerScenario } from '../../simulator/node/index.ts';
import { exitCodeOf } from '../../verdicts/report/index.ts';
import { htmlReport } from '../../verdicts/report/node/index.ts';
import type { Scenario } from '../../verdicts/scenario/index.ts';
import { showNotTested } from '../findings/text.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import { annotate, counted, figure, wrapped } from '../shell/report.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';
import { type CalledProtocol, protocolNames } from './protocols.ts';
import { runReplay } from './simulate-replay.ts';

/** The mutant that the scenario names. */
function mutantIn(named: Value | undefined): string | undefined {
  if (named === undefined || typeof named === 'string') return named;
  throw new LightconeError('LC_SCENARIO', `\`settings.mutant\` must be text, not ${JSON.stringify(named)}`, { path: 'settings.mutant' });
}

/** Adds the file to errors that occur only when the scenario meets its target. */
async function inFile<T>(file: string, judge: () => T): Promise<T> {
  try {
    return judge();
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    throw new LightconeError(error.code, `${await placeInScenarioFile(file, error.data.path)}: ${error.message}`, error.data, error);
  }
}

/**
 * A scenario of a real system runs on any protocol that can carry it out, without the settings of that system. Throws LC_USAGE
 * for a scenario of another protocol, and for a misspelt target, whose settings and mutant would be lost.
 */
function settingsFor(
  { name }: CalledProtocol,
  { target, settings = {} }: Scenario,
  path: string,
  io: Io,
): NonNullable<Scenario['settings']> {
  if (target === name) return settings;
  const leftOut = Object.keys(settings);
  if (protocolNames.includes(target) || (leftOut.length > 0 && nearest(target.toLowerCase(), [name]) !== null))
    throw usageError(`${path} is a scenario for ${target}, not for ${name}: change its \`target\``, { target });
  if (leftOut.length > 0) io.err(`${path} is a scenario for ${target}, so ${name} runs without its settings (${leftOut.join(', ')}).`);
  return {};
}

export async function runScenarioFile(protocol: CalledProtocol, args: Arguments, io: Io): Promise<number> {
  const path = args.text('scenario') as string;
  const html = args.text('html');
  refuseUnwritable(html);
  const saved = await readReplayFile(path);
  if (saved !== null) return runReplay(protocol, path, saved, args, io);
  const read = await readScenarioFile(path);
  const { mutant: named, ...settings } = settingsFor(protocol, read, path, io);
  const given = args.text('mutant');
  const scenario = { ...read, settings, seed: args.integer('seed') ?? read.seed };
  const again = rerunCommand(['simulate', protocol.called], { scenario: path, mutant: args.text('mutant'), seed: scenario.seed });
  const subject = given !== undefined ? protocol.subject(given) : await inFile(path, () => protocol.subject(mutantIn(named)));
  const judged = await inFile(path, () => judgeScenario(scenario, subject));
  const broken = judged.checks.find(({ result }) => result.verdict === 'violation')?.check;
  showJudged(scenario, judged, again, args.has('json'), io);
  if (broken !== undefined && !args.has('json')) showFewerFaults(scenario, subject, broken, io);
  if (html !== undefined) writeOutput(html, htmlReport(scenarioDocument(scenario, judged, again, subject)));
  return exitCodeOf(judged.verdict);
}

/** The time to look for fewer faults. */
const SHRINK_MS = 5000;

function showFewerFaults(scenario: Scenario, subject: Subject, broken: string, io: Io): void {
  const { faults } = scenario;
  const endMs = performance.now() + SHRINK_MS;
  const needed = faults.length === 0 ? faults : smallerScenario(scenario, subject, broken, () => performance.now() < endMs).faults;
  if (needed.length === faults.length) return;
  const which = needed.map(({ fault, atMs }) => `${fault} at ${(atMs / 1000).toFixed(1)} s`).join(', ');
  const found = needed.length === 0 ? 'no fault' : `${needed.length} of these ${counted(faults.length, 'fault')}: ${which}`;
  io.out(wrapped(`This violation needs ${found}.`, '', io.width));
}

function showJudged(
  scenario: Scenario,
  { checks, verdict, result, trace, leftOut, notTested }: JudgedScenario,
  again: string,
  json: boolean,
  io: Io,
): void {
  if (json) {
    const { violation, hash, resolved } = result;
    io.out(
      JSON.stringify(
        {
          scenario: scenario.name,
          verdict,
          checks,
          violation,
          faults: resolved,
          left_out: leftOut,
          not_tested: notTested,
          hash,
          seed: scenario.seed,
          rerun: again,
        },
        null,
        2,
      ),
    );
    return;
  }
  io.out(`Scenario ${scenario.name}: ${scenario.about ?? `${scenario.target}, ${scenario.nodes.length} nodes`}`);
  io.out(
    `${counted(trace.history.count, 'operation')}, ${counted(result.resolved.length, 'fault')}, ${counted(result.steps, 'step')}, ${(result.timeUs / 1e6).toFixed(1)} s simulated.`,
  );
  for (const fault of leftOut) io.out(`Left out, ${fault}.`);
  for (const { check, result: judged } of checks) {
    io.out(`  ${judged.verdict.toUpperCase().padEnd(11)}${check}`);
    const told = judged.anomalies.slice(0, 3).map(({ message }) => message);
    for (const message of told) io.out(wrapped(message, '             ', io.width));
    if (judged.anomalies.length > 3) io.out(`             and ${figure(judged.anomalies.length - 3)} more`);
    for (const line of judged.counterexample?.story ?? []) if (!told.includes(line)) io.out(`             ${line}`);
    if (judged.reason !== undefined) io.out(wrapped(judged.reason, '             ', io.width));
    if (judged.verdict === 'violation') annotate(io, `${scenario.name}: ${check}`, judged.anomalies[0]?.message ?? check);
  }
  showNotTested(io, notTested);
  io.out(`Seed ${scenario.seed}; again: ${again}`);
}

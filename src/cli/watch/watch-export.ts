/** `lightcone watch export NAME`: what was recorded, as a trace for `check` and as a scenario for `simulate` and `check`. */
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { scenarioYaml } from '../../clusters/suites/index.ts';
import { incidentScenario, incidentTrace, type Recording, readRecording } from '../../production/watch/index.ts';
import { formatRecord } from '../../verdicts/trace/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { refuseUnwritable, writeOutput } from '../shell/output-file.ts';
import type { Io } from '../shell/verb.ts';
import { configurationIn } from './watch-clusters.ts';

function timeOf(option: string, args: Arguments): number | undefined {
  const given = args.text(option);
  if (given === undefined) return undefined;
  // Date.parse alone takes "5" for May 2001.
  const ms = /\d{4}/.test(given) ? Date.parse(given) : Number.NaN;
  if (Number.isNaN(ms)) throw usageError(`--${option} takes a time such as 2026-12-22T05:00Z, not ${JSON.stringify(given)}`, { given });
  return ms;
}

async function folderOf(args: Arguments, { environment }: Io): Promise<string> {
  const [given, path] = [args.text('record'), args.text('config')];
  const folder = given ?? (path === undefined ? undefined : (await configurationIn(path, environment)).recording?.folder);
  if (folder === undefined) throw usageError('watch export needs --record FOLDER, or a --config with a section `recording`');
  return folder;
}

function recorded(folder: string, args: Arguments): Recording {
  const [fromMs, toMs, cluster] = [timeOf('from', args), timeOf('until', args), args.text('cluster')];
  if (fromMs !== undefined && toMs !== undefined && fromMs > toMs) throw usageError('--from is later than --until');
  const extract = { ...(fromMs === undefined ? {} : { fromMs }), ...(toMs === undefined ? {} : { toMs }) };
  const recording = readRecording(folder, cluster === undefined ? extract : { ...extract, cluster });
  const clusters = [...new Set(recording.observations.map((observation) => observation.cluster))];
  if (clusters.length === 0) {
    const [gap] = recording.gaps;
    const what = `${cluster === undefined ? '' : ` of the cluster ${JSON.stringify(cluster)}`}${gap === undefined ? '' : `: ${gap.why}`}`;
    throw new LightconeError('LC_FILE', `${folder} holds no observations of that time${what}`, { folder });
  }
  if (clusters.length > 1) throw usageError(`${folder} holds several clusters: choose one with --cluster (${clusters.join(', ')})`);
  return { ...recording, gaps: recording.gaps.filter((gap) => clusters.includes(gap.cluster)) };
}

export async function exportIncident(args: Arguments, io: Io): Promise<number> {
  const [, name = 'incident'] = args.positionals;
  const [trace, scenario] = [`${name}.jsonl`, `${name}.yaml`];
  for (const file of [trace, scenario]) refuseUnwritable(file);
  const { observations, gaps } = recorded(await folderOf(args, io), args);
  writeOutput(
    trace,
    incidentTrace(observations, gaps)
      .map((record) => `${formatRecord(record)}\n`)
      .join(''),
  );
  const times = [observations[0], observations.at(-1)].map((observation) => new Date(observation?.atMs ?? 0).toISOString());
  io.out(`${trace}: ${observations.length} looks at ${observations[0]?.cluster}, from ${times.join(' to ')}`);
  for (const { fromMs, toMs, why } of gaps)
    io.out(`  not seen: ${new Date(fromMs).toISOString()} to ${new Date(toMs).toISOString()} (${why})`);
  io.out(`  ${PROGRAM} check --history ${trace}`);
  const faults = incidentScenario(observations, name);
  if (faults === null) io.out('No scenario: no server was seen to stop, to be out of reach or to lead beside another.');
  else {
    writeOutput(scenario, scenarioYaml(faults));
    io.out(`${scenario}: ${faults.faults.length} fault${faults.faults.length === 1 ? '' : 's'}`);
    io.out(`  ${PROGRAM} simulate raft --scenario ${scenario}`);
  }
  return exitCodes.pass;
}

/**
 * `lightcone doctor` lists the systems that can be tested on this machine, the faults that are not possible, the
 * databases that simulated services get, whether `check` can skip time, and the commands that install what is missing.
 */
import { exitCodes } from '../../base/core/index.ts';
import { doctor, systems } from '../../clusters/adapters/index.ts';
import { faultTools } from '../../clusters/nemesis/index.ts';
import { whyNoSkipping } from '../../services/real-runner/index.ts';
import { diagnoseEngine, type EngineDiagnosis, simulatedNames } from '../../services/simulated-runner/index.ts';
import { type Arguments, suggestion, usageError } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { wrapped } from '../shell/report.ts';
import type { Io, Verb } from '../shell/verb.ts';

export const doctorVerb: Verb = {
  ...listed.doctor,
  positionals: [{ name: 'system', required: false, summary: 'check only this system' }],
  options: [{ name: 'json', kind: 'flag', summary: 'print the result as JSON' }],
  examples: [['doctor', 'checks every built-in system; the exit code is 5 if something is missing']],
  run: diagnose,
};

function showEngines(io: Io, engines: readonly EngineDiagnosis[]): void {
  if (engines.length > 0) io.out('Databases of simulated services:');
  const width = Math.max(...simulatedNames.map((name) => name.length)) + 2;
  for (const { database, engine, lacks } of engines) {
    const standIn = engine === null ? '' : `only ${engine}; `;
    const what = lacks === null ? `the real server, ${engine}` : `${standIn}the real server cannot run: ${lacks}`;
    io.out(`  ${database.padEnd(width)}${wrapped(what, ' '.repeat(width + 2), io.width).trimStart()}`);
  }
}

async function diagnose(args: Arguments, io: Io): Promise<number> {
  const [only] = args.positionals;
  if (only !== undefined && !Object.hasOwn(systems, only))
    throw usageError(`there is no system ${JSON.stringify(only)}; ${suggestion(only, Object.keys(systems))}`, { system: only });
  const found = doctor(Object.values(systems).filter(({ name }) => only === undefined || name === only));
  const missing = found.flatMap(({ missing: lacks }) => lacks);
  const engines = simulatedNames.filter((name) => only === undefined || name === only).map(diagnoseEngine);
  const forEngines = engines.flatMap(({ lacks }) => /apt-get install ([^)]+)/.exec(lacks ?? '')?.[1]?.split(' ') ?? []);
  const packages = [...new Set([...missing.map((requirement) => requirement.package), ...forEngines])];
  const install = packages.length === 0 ? null : `apt-get install -y --no-install-recommends ${packages.join(' ')}`;
  const faults = faultTools();
  const skippedTime = { lacks: await whyNoSkipping() };
  if (args.has('json'))
    io.out(
      JSON.stringify(
        { node: process.version, platform: `${process.platform}-${process.arch}`, systems: found, install, faults, engines, skippedTime },
        null,
        2,
      ),
    );
  else {
    const width = Math.max(...found.map(({ system }) => system.length)) + 2;
    io.out(`Node.js ${process.version} on ${process.platform}-${process.arch}`);
    for (const { system, found: there, missing: lacks } of found) {
      const what =
        lacks.length === 0
          ? `ready: ${there.map(({ path }) => path).join(', ')}`
          : `missing: ${lacks.map(({ binary }) => binary).join(', ')}`;
      io.out(`  ${system.padEnd(width)}${wrapped(what, ' '.repeat(width + 2), io.width).trimStart()}`);
    }
    const names = faults.map(({ fault }) => fault);
    const cannot = faults.filter(({ lacks }) => lacks !== null);
    if (cannot.length === 0) io.out(`These faults are possible, too: ${names.join(', ')}.`);
    else io.out('Not possible on this machine:');
    const wide = Math.max(...names.map((name) => name.length)) + 2;
    for (const { fault, lacks } of cannot) io.out(`  ${fault.padEnd(wide)}${lacks}`);
    showEngines(io, engines);
    const timeMode =
      skippedTime.lacks === null ? 'skips time' : `waits in real time, and tries no stalls or periodic work: ${skippedTime.lacks}`;
    if (only === undefined) io.out(wrapped(`On real processes, \`check\` ${timeMode}.`, '', io.width));
    if (install !== null)
      io.out(`To install what is missing (Debian, Ubuntu): ${install}\nSome of these packages start a server: stop and disable it.`);
  }
  return missing.length === 0 ? exitCodes.pass : exitCodes.environment;
}

/** What must be the same on two machines for a seed to mean the same on both, and how two such lists differ. */
import { createHash, hash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';
import { parseJson } from '../../../../base/core/index.ts';
import { ownVersions } from '../../../../clusters/suites/index.ts';
import { textOf } from '../../run/releases/files.ts';
import { ownCodeFiles, ownRoot } from '../../runtime/cache/own-code.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import { faultsOf } from '../seeds/seeds.ts';
import { IGNORE_FILE, type Project } from './project-files.ts';

/** A version or a short hash for each thing, such as `the package pg`. */
export type Facts = { readonly [thing: string]: string };

export interface Fingerprint {
  readonly facts: Facts;
  /** Follows from the content of the files, but not from `facts`. It never leaves the machine. */
  readonly key: Buffer;
}

const SHOWN_DIGITS = 12;
const SHOWN_DIFFERENCES = 5;
const FILE = 'the file ';
const chunk = Buffer.allocUnsafe(2 ** 16);

function digestOfFile(path: string): string {
  const digest = createHash('sha256');
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    for (let read = readSync(file, chunk); read > 0; read = readSync(file, chunk)) digest.update(chunk.subarray(0, read));
    return digest.digest('hex');
  } catch {
    return 'unreadable';
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

let ownBuild: string | undefined;

function buildOfLightcone(): string {
  ownBuild ??= hash(
    'sha256',
    ownCodeFiles()
      .map((path) => `${path} ${digestOfFile(join(ownRoot(), path))}`)
      .join(),
  ).slice(0, SHOWN_DIGITS);
  return ownBuild;
}

/** Where a package manager has put a package does not matter. */
function versionsOfPackages(manifests: readonly string[]): Facts {
  const versions = new Map<string, Set<string>>();
  for (const path of manifests) {
    const [, name = ''] = /.*node_modules\/(.+)\/package\.json$/.exec(path.replaceAll('\\', '/')) ?? [];
    versions.set(name, (versions.get(name) ?? new Set<string>()).add(versionIn(path)));
  }
  return Object.fromEntries([...versions].map(([name, all]) => [`the package ${name}`, [...all].sort().join(' + ')]));
}

function versionIn(manifest: string): string {
  const fields = parseJson(textOf(manifest) ?? '', null) as { readonly version?: unknown } | null;
  return fields === null ? 'unreadable' : String(fields.version);
}

/** A definition may take these from environment variables, and a run without faults does not show them. */
function settingsOf(simulated: SearchedProgram): Facts {
  const { accept, ignore, atLeastOnce, compare, settleMs } = ownOperationsOf(simulated) ?? {};
  const { program } = simulated;
  const settings = {
    faults: faultsOf(program),
    allowUncaught: String(program.allowUncaught),
    accept,
    ignore,
    atLeastOnce,
    compare,
    settleMs,
  };
  const digestOf = (value: unknown): string => hash('sha256', JSON.stringify([value])).slice(0, SHOWN_DIGITS);
  return Object.fromEntries(Object.entries(settings).map(([field, value]) => [`\`${field}\` of the definition`, digestOf(value)]));
}

/** `salt` is the id of the search, so that equal files cannot be recognised from one search to the next. */
export function fingerprintOf(simulated: SearchedProgram, { files, manifests }: Project, salt: string): Fingerprint {
  const digests = [...files].map(([label, path]) => [label, digestOfFile(path)] as const).sort(([a], [b]) => (a < b ? -1 : 1));
  const facts = {
    Lightcone: ownVersions().lightcone as string,
    'the build of Lightcone': buildOfLightcone(),
    'Node.js': process.version,
    ...Object.fromEntries(Object.entries(simulated.subject.engines ?? {}).map(([name, label]) => [`the server of ${name}`, label])),
    ...Object.fromEntries(digests.map(([label, digest]) => [FILE + label, hash('sha256', salt + digest).slice(0, SHOWN_DIGITS)])),
    ...versionsOfPackages(manifests),
    ...settingsOf(simulated),
  };
  return { facts, key: hash('sha256', JSON.stringify(['key', salt, digests]), 'buffer') };
}

/** One sentence, or null if nothing differs. */
export function describeDifferences(ofWorker: Facts, ofAsker: Facts): string | null {
  const [worker, asker] = [new Map(Object.entries(ofWorker)), new Map(Object.entries(ofAsker))];
  const things = [...new Set([...asker.keys(), ...worker.keys()])].filter((thing) => worker.get(thing) !== asker.get(thing));
  if (things.length === 0) return null;
  const describe = (thing: string): string =>
    `${thing} is ${worker.get(thing) ?? 'missing'} on the worker and ${asker.get(thing) ?? 'missing'} on the asking machine`;
  const more = things.length > SHOWN_DIFFERENCES ? [`${things.length - SHOWN_DIFFERENCES} more differ`] : [];
  const hasStrayFile = things.some((thing) => thing.startsWith(FILE) && worker.has(thing) !== asker.has(thing));
  const advice = hasStrayFile ? `use the same, or name files that no run reads in ${IGNORE_FILE}` : 'use the same';
  return `${[...things.slice(0, SHOWN_DIFFERENCES).map(describe), ...more].join('; ')}: ${advice}`;
}

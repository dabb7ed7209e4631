/** Changes a definition that `record` has written, by what a recording has shown. The user's own lines stay as they are. */
import { readFileSync, writeFileSync } from 'node:fs';
import { hostsSource } from '../init/definition-template.ts';

const BEFORE_RECORDING = /^(?= {2}\/\/ Each request of `lightcone record`)/m;
const IN_HOSTS = /(?<=^ {2}hosts: \{\n)/m;

/** A spread may bring `hosts` of its own. */
export function takesStubs(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  return BEFORE_RECORDING.test(text) && (IN_HOSTS.test(text) || !/\bhosts\b|^ {2}\.\.\./m.test(text));
}

/** Returns whether all were added. `hosts` takes a host name once, preferably with https. */
export function addStubs(file: string, origins: readonly string[]): boolean {
  if (!takesStubs(file)) return false;
  const text = readFileSync(file, 'utf8');
  const byName = new Map(origins.toSorted().map((origin) => [new URL(origin).hostname, origin]));
  const known = [...text.matchAll(/^ {4}['"](?:https?:\/\/)?([\w.-]+)/gm)].map(([, name]) => name);
  const added = [...byName].flatMap(([name, origin]) => (known.includes(name) ? [] : origin));
  const field = hostsSource(added);
  const entries = field.match(/^ {4}.*\n/gm)?.join('') ?? '';
  writeFileSync(file, IN_HOSTS.test(text) ? text.replace(IN_HOSTS, () => entries) : text.replace(BEFORE_RECORDING, () => field));
  return added.length === byName.size;
}

/** Returns false if Redis is absent, is the only database, or has settings in the file. */
export function removeRedis(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  const changed = text.replace(/(?<=^ {2}databases: .*)(, 'redis'|'redis', )/m, '');
  if (changed === text || /\bredis\b/.test(changed)) return false;
  writeFileSync(file, changed);
  return true;
}

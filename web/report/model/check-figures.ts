/** The figures of a check: those that tell a reader what was judged and found, and the checker's own, which tell how it worked. */
import { counted, figure, showDuration } from '../../shared/format.ts';

type Words = (value: number) => string;
const of =
  (one: string, many = `${one}s`): Words =>
  (value) =>
    counted(value, one, many);
const after =
  (words: string): Words =>
  (value) =>
    `${figure(value)} ${words}`;

/** What was judged, then what was found. */
const forReaders: { readonly [name: string]: Words } = {
  operations: of('operation'),
  transactions: of('transaction'),
  committed: after('committed'),
  acknowledged: after('acknowledged'),
  reads: of('read'),
  finalReads: of('final read'),
  writes: of('write'),
  transfers: of('transfer'),
  elements: of('element'),
  events: of('event'),
  sent: of('message'),
  generated: of('id'),
  holds: of('lock held', 'locks held'),
  faults: of('fault'),
  bit: after('of them took effect'),
  leaders: of('leader'),
  leaderChanges: of('change of leader', 'changes of leader'),
  unsafeAcknowledgements: of('unsafe acknowledgement'),
  lost: after('lost'),
  divergent: after('on some nodes only'),
  duplicates: of('duplicate'),
  staleReads: of('stale read'),
  staleWrites: of('write by an old holder', 'writes by old holders'),
  wrongReads: of('wrong read'),
  overlaps: of('time with two holders', 'times with two holders'),
  dirty: of('dirty read'),
  gaps: of('gap'),
  convergenceMs: (value) => `all nodes equal after ${showDuration(value)}`,
};

const spaced = (name: string): string => name.replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);

export function checkFigures(stats: { readonly [name: string]: number }): { readonly reader: string; readonly own: string } {
  const names = Object.keys(forReaders).filter((name) => Object.hasOwn(stats, name));
  const own = Object.entries(stats).filter(([name]) => !Object.hasOwn(forReaders, name));
  return {
    reader: names.map((name) => (forReaders[name] as Words)(stats[name] as number)).join(', '),
    own: own.map(([name, value]) => `${spaced(name)} ${figure(value)}`).join(', '),
  };
}

/** The moments of a run that get a label on a time axis: faults, their ends, elections and violations. */
import { electionsOf, nameOf, type RecordedFault, type Recording } from '../../src/verdicts/report/index.ts';
import { hueOf } from './drawing.ts';

export interface Moment {
  readonly atUs: number;
  readonly text: string;
  readonly hue: string;
  readonly kind: 'fault' | 'election' | 'violation';
}

const faultWords: { readonly [kind: string]: readonly [begins: string, ends: string] } = {
  partition: ['links cut', 'restored'],
  kill: ['killed', 'restarted'],
  restart: ['restarted', ''],
  effect: ['fault', ''],
  pause: ['paused', 'resumed'],
  adversary: ['lies', 'stops lying'],
};

function faultMoments(recording: Recording, { kind, node, startUs, endUs }: RecordedFault): Moment[] {
  const [begins, ends] = (Object.hasOwn(faultWords, kind) && faultWords[kind]) || [kind, `${kind} ends`];
  const who = node === 0 ? '' : `${nameOf(recording, node)} `;
  const begun: Moment = { atUs: startUs, text: who + begins, hue: 'hue-fault', kind: 'fault' };
  const lasts = endUs === null || endUs === startUs || endUs >= recording.endUs;
  return lasts ? [begun] : [begun, { atUs: endUs, text: who + ends, hue: 'hue-0', kind: 'fault' }];
}

export function momentsOf(recording: Recording): readonly Moment[] {
  const all: Moment[] = [
    ...recording.violations.map(({ atUs }): Moment => ({ atUs, text: 'rule broken', hue: 'hue-fault', kind: 'violation' })),
    ...recording.faults.flatMap((fault) => faultMoments(recording, fault)),
    ...electionsOf(recording).map(
      ({ node, atUs, epoch }): Moment => ({ atUs, text: `${nameOf(recording, node)} leads`, hue: hueOf(epoch), kind: 'election' }),
    ),
  ];
  // Links that are restored while others are cut are one change of the partition.
  const isRecut = ({ atUs, text }: Moment): boolean =>
    text === 'restored' && all.some((each) => each.atUs === atUs && each.text === 'links cut');
  return [...new Map(all.filter((moment) => !isRecut(moment)).map((moment) => [`${moment.atUs} ${moment.text}`, moment])).values()];
}

const CHARACTER_PX = 6.4;

/** The same moments, of which those lose their text that would overlap an earlier one of the list, or leave `left` to `right`. */
export function withRoom(moments: readonly Moment[], x: (us: number) => number, left: number, right: number): readonly Moment[] {
  const taken: (readonly [number, number])[] = [];
  return moments.map((moment) => {
    const half = (moment.text.length * CHARACTER_PX) / 2 + 3;
    const [from, to] = [x(moment.atUs) - half, x(moment.atUs) + half];
    if (from < left || to > right || taken.some(([a, b]) => from < b && a < to)) return { ...moment, text: '' };
    taken.push([from, to]);
    return moment;
  });
}

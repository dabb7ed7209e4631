/** The parts `fixed` and `stress` take hours. A machine that has no result of either keeps what the record says about them. */
import { spawnSync } from 'node:child_process';
import { type BenchRecord, newestRecords } from '../../tools/bench-record.ts';
import { root } from '../../tools/modules.ts';
import type { Figure } from '../measure.ts';
import { services } from './install.ts';

const KEPT = 'kept from the record of commit';
/** The end of a bug's note. */
const SLOW_PARTS = /; fixed: .*/s;

const isOfSlowParts = ({ metric }: Figure): boolean => /^fixed versions|stress test/.test(metric);

/** Undefined if there is none, or if a service has changed since. */
export function earlierRecord(name: string): BenchRecord | undefined {
  const record = newestRecords().find((each) => each.name === name);
  if (record === undefined) return undefined;
  const { status } = spawnSync('git', ['diff', '--quiet', record.commit.replace('+', ''), '--', services], { cwd: root });
  return status === 0 ? record : undefined;
}

export function withSlowPartsOf({ commit, figures: recorded }: BenchRecord, figures: readonly Figure[]): Figure[] {
  const kept = recorded.filter(isOfSlowParts).map(({ note, ...figure }) => ({
    ...figure,
    note: note?.includes(KEPT) === true ? note : [...(note === undefined ? [] : [note]), `${KEPT} ${commit}`].join('; '),
  }));
  const own = figures
    .filter((figure) => !isOfSlowParts(figure))
    .map((figure) => {
      const [slowParts] = SLOW_PARTS.exec(recorded.find(({ metric }) => metric === figure.metric)?.note ?? '') ?? [];
      return slowParts === undefined || figure.note === undefined
        ? figure
        : { ...figure, note: figure.note.replace(SLOW_PARTS, () => slowParts) };
    });
  return own.toSpliced(own.findLastIndex(({ bar }) => bar !== undefined) + 1, 0, ...kept);
}

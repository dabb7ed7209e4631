/** What a change of a plan does: figures before and after, side by side. */
import { type Answer, losesWrites } from '../../production/plan/index.ts';
import type { Report } from '../shell/sections.ts';
import { msText, upText } from './plan-figures.ts';
import { waits } from './plan-sections.ts';

const arrow = (before: string, after: string): string => (before === after ? before : `${before} → ${after}`);
const ms = (before: number | null, after: number | null): string =>
  before === null || after === null ? 'none' : arrow(msText(before), msText(after));

function quorumChange({ plan: { quorum: before } }: Answer, { plan: { quorum: after, protocol } }: Answer): string[] {
  if (before === null) return [];
  if (after === null) return [`Remove \`quorum\`: ${protocol} chooses its own, which depends on the number of nodes.`];
  if (before.reads === after.reads && before.writes === after.writes) return [];
  const [reads, writes] = (['reads', 'writes'] as const).map((kind) => arrow(String(before[kind]), String(after[kind])));
  return [`The quorum must grow with the nodes: reads ${reads}, writes ${writes}.`];
}

function writeLoss(now: Answer, then: Answer): string[] {
  return losesWrites(now.plan, then.plan.lost) ? ['The newest acknowledged writes can be lost: a failover may go on without them.'] : [];
}

export function planDifference(now: Answer, then: Answer, what: string): Pick<Report, 'headline' | 'sections'> {
  const rows = now.latency.clients.map(({ region, median }, i) => {
    const other = then.latency.clients[i]?.median ?? median;
    return [region, ms(median.write, other.write), ms(median.newestRead, other.newestRead), ms(median.anyRead, other.anyRead)];
  });
  const lost = now.needs.filter(({ need, met }) => met && then.needs.some((one) => one.need === need && !one.met));
  const won = now.needs.filter(({ need, met }) => !met && then.needs.some((one) => one.need === need && one.met));
  const stops = then.latency.clients.every(({ median }) => median.write === Number.POSITIVE_INFINITY);
  const stopped = then.latency.clients.filter(({ median }) => median.write === Number.POSITIVE_INFINITY).map(({ region }) => region);
  const except = stopped.length === 0 ? '' : `, except for clients in ${stopped.join(', ')}`;
  const leader = now.leader === then.leader || then.leader === null || stops ? '' : ` ${then.leader} leads instead of ${now.leader}.`;
  return {
    headline: `${now.plan.name} ${what}: ${stops ? 'nothing can be written.' : `writes go on${except}.${leader}`}`,
    sections: [
      { title: 'How long clients wait, in ms (median)', table: { head: ['clients in', ...waits], rows } },
      {
        title: 'What else changes',
        lines: [
          `${except === '' || stops ? 'Writes' : 'The writes of all clients together'} succeed ${arrow(upText(now.outages.writes.unavailable), upText(then.outages.writes.unavailable))} of the time.`,
          // The count is that of a cluster with all its nodes.
          ...(then.plan.lost.size > 0
            ? []
            : [`A write takes ${arrow(String(now.cost.messages), String(then.cost.messages))} messages between nodes.`]),
          ...quorumChange(now, then),
          ...writeLoss(now, then),
          ...lost.map(({ wanted }) => `Then not met: ${wanted}.`),
          ...won.map(({ wanted }) => `Then met: ${wanted}.`),
        ],
      },
    ],
  };
}

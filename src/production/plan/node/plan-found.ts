/** What was read of a running system: a plan of its members, and what is worth telling besides. */
import { LightconeError } from '../../../base/core/index.ts';
import type { PlanInput } from '../index.ts';

export interface Found {
  readonly plan: PlanInput;
  /** What was seen besides, such as lag. */
  readonly seen: readonly string[];
}

export const PATIENCE_MS = 5000;

type PlannedNodes = Extract<PlanInput['nodes'], readonly unknown[]>;

export const planOf = (name: string, nodes: PlannedNodes, roundTrips: PlanInput['roundTrips'] = []): PlanInput => ({
  plan: 1,
  name,
  protocol: 'raft',
  nodes,
  ...(roundTrips.length === 0 ? {} : { roundTrips }),
});

/** A second server of the same name gets a number. */
export function ownNames(names: readonly string[]): string[] {
  const taken = new Set<string>();
  return names.map((name) => {
    let own = name;
    for (let number = 2; taken.has(own); number++) own = `${name}-${number}`;
    taken.add(own);
    return own;
  });
}

export const noAnswer = (who: string, error: unknown): LightconeError => {
  const { message, cause } = error as Error;
  return new LightconeError(
    'LC_ENVIRONMENT',
    `${who} does not answer: ${(cause as Error | undefined)?.message || message}`,
    { who },
    error,
  );
};

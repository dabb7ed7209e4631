/**
 * What fails together: regions contain zones, and zones contain nodes. Each domain fails by itself with a chance of its
 * own, independent of all others, and takes down all that it contains. Shared switches, roll-outs and operators are domains
 * too, where they fit into the tree.
 */
import { quorumError } from './quorums.ts';

export interface FailureDomain {
  /** A node has the name that it has in the quorums. */
  readonly name: string;
  /** The chance, from 0 to 1, that it is down at a given time for a reason of its own. */
  readonly down: number;
  /** The domains inside this one. A node has none. */
  readonly domains?: readonly FailureDomain[];
}

/** Where each domain stands: the numbers of those around it and its own, outermost first. A domain precedes its contents. */
export interface Surroundings {
  readonly names: readonly string[];
  readonly down: readonly number[];
  readonly around: ReadonlyMap<string, readonly number[]>;
}

export function surroundings(domains: readonly FailureDomain[]): Surroundings {
  const names: string[] = [];
  const down: number[] = [];
  const around = new Map<string, readonly number[]>();
  const visit = (domain: FailureDomain, outside: readonly number[]): void => {
    if (!(domain.down >= 0 && domain.down <= 1))
      throw quorumError(`${domain.name} is down with a chance of ${domain.down}: give a number from 0 to 1`, { domain: domain.name });
    if (around.has(domain.name)) throw quorumError(`two failure domains are called ${domain.name}: rename one`, { domain: domain.name });
    const within = [...outside, names.length];
    around.set(domain.name, within);
    names.push(domain.name);
    down.push(domain.down);
    for (const inner of domain.domains ?? []) visit(inner, within);
  };
  for (const domain of domains) visit(domain, []);
  return { names, down, around };
}

/** The numbers of all domains whose failure takes this node down. */
export function takingDown(node: string, { around }: Surroundings): readonly number[] {
  const numbers = around.get(node);
  if (numbers === undefined) throw quorumError(`${node} is in no failure domain: add it to its zone or region`, { node });
  return numbers;
}

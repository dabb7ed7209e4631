/**
 * The effect of active faults on links. A link is cut while any partition cuts it. Otherwise it works as the plan says
 * plus every active change, in the order in which the changes began. Only the links that a fault affects are computed
 * again.
 */
import type { NodeId } from '../../base/core/index.ts';
import { cutLinks, type Fault } from '../../verdicts/scenario/index.ts';
import type { Distances, Plan } from '../plans/plan.ts';
import { homeOf } from '../run/placement.ts';
import { namesOf } from '../world/names.ts';
import type { LinkPlan, Network } from '../world/network.ts';

export const faultUs = (ms: number): number => Math.round(ms * 1000);
const ppm = (rate: number): number => Math.round(rate * 1_000_000);

export class LinkFaults {
  readonly #network: Network;
  readonly #plan: Plan;
  readonly #names: readonly string[];
  /** How many partitions cut each link. */
  readonly #cuts: Int32Array;
  readonly #partitions: { readonly fault: Fault; readonly links: readonly number[] }[] = [];
  readonly #changes: LinkChange[] = [];

  constructor(network: Network, plan: Plan) {
    this.#network = network;
    this.#plan = plan;
    this.#names = namesOf(plan);
    this.#cuts = new Int32Array(network.size * network.size);
    this.#configure();
  }

  begin(fault: Fault): void {
    if (fault.fault === 'partition') {
      const id = (name: string): number => this.#names.indexOf(name) + 1;
      const links = cutLinks(fault, this.#names.slice(0, this.#plan.nodes)).flatMap(([from, to]) => this.#linksBetween(id(from), id(to)));
      this.#partitions.push({ fault, links });
      for (const link of links) this.#cut(link, 1);
    } else {
      this.#changes.push(new LinkChange(fault));
      this.#configure();
    }
  }

  end(fault: Fault): void {
    if (fault.fault === 'partition') {
      const at = this.#partitions.findIndex((partition) => partition.fault === fault);
      const [partition] = this.#partitions.splice(at, 1);
      for (const link of partition?.links ?? []) this.#cut(link, -1);
    } else {
      this.#changes.splice(
        this.#changes.findIndex((change) => change.fault === fault),
        1,
      );
      this.#configure();
    }
  }

  /** The link between two servers, and those of the clients that stand beside them. */
  #linksBetween(from: NodeId, to: NodeId): number[] {
    const links = [this.#network.link(from, to)];
    if (this.#plan.clientsAtServers !== true) return links;
    for (let client = this.#plan.nodes + 1; client <= this.#network.size; client++) {
      if (homeOf(this.#plan, client) === from) links.push(this.#network.link(client, to));
      if (homeOf(this.#plan, client) === to) links.push(this.#network.link(from, client));
    }
    return links;
  }

  #cut(link: number, by: number): void {
    const count = (this.#cuts[link] as number) + by;
    this.#cuts[link] = count;
    this.#network.cut(link, count > 0);
  }

  #configure(): void {
    const { nodes, links, clientLinks, distances, clientsAtServers } = this.#plan;
    const { size } = this.#network;
    const changes = this.#changes;
    // Most changes are about all links: worked out once, not for each of them.
    const alike = distances === undefined && changes.every((change) => change.links === null);
    const between = alike ? changed(links, changes, '') : links;
    const withClients = alike ? changed(clientLinks, changes, '') : clientLinks;
    for (let from = 1; from <= size; from++) {
      for (let to = 1; to <= size; to++) {
        if (from === to || (from > nodes && to > nodes)) continue;
        const isRemote = clientsAtServers === true ? homeOf(this.#plan, from) !== homeOf(this.#plan, to) : from <= nodes && to <= nodes;
        const plan = far(isRemote ? between : withClients, distances, nodes, from, to);
        this.#network.configure(
          this.#network.link(from, to),
          alike ? plan : changed(plan, changes, `${this.#names[from - 1]}->${this.#names[to - 1]}`),
        );
      }
    }
  }
}

/** The links of a plan with distances: each message takes as long as its way. */
function far(links: LinkPlan, distances: Distances | undefined, nodes: number, from: number, to: number): LinkPlan {
  if (distances === undefined) return links;
  const { servers, clients } = distances;
  const [near, other] = from > nodes ? [from, to] : [to, from];
  const us = near > nodes ? clients[near - nodes - 1]?.[other - 1] : servers[from - 1]?.[to - 1];
  return us === undefined ? links : { ...links, minUs: us, maxUs: us };
}

const changed = (plan: LinkPlan, changes: readonly LinkChange[], link: string): LinkPlan =>
  changes.reduce((links, change) => change.on(links, link), plan);

/** What a fault does to the links it is about. */
class LinkChange {
  readonly fault: Fault;
  /** Null: all links, those of clients too. */
  readonly links: ReadonlySet<string> | null;

  constructor(fault: Fault) {
    this.fault = fault;
    this.links = 'links' in fault && fault.links !== undefined ? new Set(fault.links) : null;
  }

  on(links: LinkPlan, link: string): LinkPlan {
    const { fault } = this;
    if (this.links !== null && !this.links.has(link)) return links;
    switch (fault.fault) {
      case 'loss':
        return { ...links, lossPpm: Math.max(links.lossPpm, ppm(fault.rate)) };
      case 'delay':
        return { ...links, minUs: faultUs(fault.minMs), maxUs: faultUs(Math.max(fault.minMs, fault.maxMs)) };
      case 'duplicate':
        return { ...links, duplicatePpm: Math.max(links.duplicatePpm, ppm(fault.rate)) };
      case 'reorder':
        return { ...links, reorderPpm: Math.max(links.reorderPpm, ppm(fault.rate)) };
    }
    return links;
  }
}

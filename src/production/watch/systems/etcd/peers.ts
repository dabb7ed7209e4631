/**
 * Which members of an etcd cluster hear each other, as their metrics say. These are long, and etcd itself notices a cut after
 * 5 s: they are asked for as often only while something is wrong.
 */

import { HttpExchange, type ServerAddress } from '../../../../clusters/adapters/index.ts';
import { type Answer, hasAnswered, type View } from '../../polling/view.ts';

const EVERY_MS = 20_000;
const ALARMED_MS = 5000;
/** After a change the metrics are read at each of this many looks, so that one reading during a restart is not taken for a lasting cut. */
const CLOSE_LOOKS = 4;
const SERIES = 'etcd_network_active_peers{';
const PEER = /Remote="([0-9a-f]+)"\} (\d)/g;

type Heard = readonly (readonly [member: string, heard: boolean])[];

/** Only the lines that count become text: there are thousands of others. Numbers of members are hexadecimal here, and decimal elsewhere. */
function heardIn(metrics: Buffer): Heard {
  const start = metrics.indexOf(SERIES);
  if (start < 0) return [];
  const end = metrics.indexOf('#', start);
  const lines = metrics.toString('latin1', start, end < 0 ? metrics.length : end);
  return [...lines.matchAll(PEER)].map(([, member, active]) => [String(BigInt(`0x${member}`)), active === '1'] as const);
}

async function heardBy(member: ServerAddress, timeoutMs: number): Promise<Heard> {
  const http = new HttpExchange(member, () => timeoutMs);
  try {
    return heardIn(await http.bytes('/metrics'));
  } catch {
    // Its metrics may stand at another address. What it says of itself counts all the same.
    return [];
  } finally {
    http.close();
  }
}

/** Its number, in decimal digits. */
const memberOf = ({ instance }: Answer): string => instance.split(' ')[1] ?? '';

export class EtcdPeers {
  readonly #members: readonly ServerAddress[];
  #heard: ReadonlyMap<string, Heard> = new Map();
  #unheard: readonly string[] = [];
  /** The same by `node`, for these members. Observations share it, which saves memory and garbage collections. */
  #hears: { readonly members: string; readonly byNode: ReadonlyMap<string, Answer['hears']> } | null = null;
  /** Clusters that are watched from the same moment on are not to be asked at the same moment. */
  #askedMs = performance.now() - Math.random() * EVERY_MS;
  /** Who was silent or not heard at the previous look. */
  #trouble = '';
  #closeLooks = 0;

  constructor(members: readonly ServerAddress[]) {
    this.#members = members;
  }

  /** The views, with whom each member hears. */
  async addTo(views: readonly View[], timeoutMs: number): Promise<readonly View[]> {
    const unheard = this.#unheard;
    const isQuiet = unheard.length === 0 && views.every((view) => hasAnswered(view) && view.receives);
    const trouble = unheard.length === 0 ? '' : [...unheard, ...views.map(hasAnswered)].join();
    if (trouble !== this.#trouble && trouble !== '') this.#closeLooks = CLOSE_LOOKS;
    this.#trouble = trouble;
    if (this.#closeLooks-- > 0 || performance.now() - this.#askedMs >= (isQuiet ? EVERY_MS : ALARMED_MS)) {
      this.#askedMs = performance.now();
      const answering = this.#members.filter(({ node }) => views.some((view) => view.node === node && hasAnswered(view)));
      this.#heard = new Map(await Promise.all(answering.map(async (member) => [member.node, await heardBy(member, timeoutMs)] as const)));
      this.#unheard = [...this.#heard.values()].flat().flatMap(([member, isHeard]) => (isHeard ? [] : member));
      this.#hears = null;
    }
    const members = views.map((view) => (hasAnswered(view) ? view.instance : '')).join();
    if (this.#hears?.members !== members) this.#hears = { members, byNode: this.#byNode(views.filter(hasAnswered)) };
    const { byNode } = this.#hears;
    return views.map((view) => {
      const hears = byNode.get(view.node);
      return hears === undefined ? view : { ...view, hears };
    });
  }

  #byNode(answers: readonly Answer[]): ReadonlyMap<string, Answer['hears']> {
    const nodes = new Map(answers.map((answer) => [memberOf(answer), answer.node]));
    const hearsOf = (own: string): Answer['hears'] => {
      const heard = (this.#heard.get(own) ?? []).filter(([member]) => nodes.has(member));
      return heard.length === 0 ? undefined : Object.fromEntries(heard.map(([member, isHeard]) => [nodes.get(member), isHeard]));
    };
    return new Map(answers.map(({ node }) => [node, hearsOf(node)]));
  }
}

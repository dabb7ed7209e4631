/** Starts four processes of node.js, and connects the Byzantine test to them. Replace the requests with those of your own cluster. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { DistributedKnowledgeValidator } from 'lightcone';
import type { ClusterMethods } from 'lightcone/runner';

interface Report {
  readonly decision: string;
  readonly inbox: readonly { readonly from: string; readonly voter: string; readonly value: string }[];
}

async function post<T>(node: string, path: string, body: object): Promise<T> {
  const response = await fetch(`${node}${path}`, { method: 'POST', body: JSON.stringify(body) });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as T;
}

/** Returns the address of a new node. The node ends with this process, and does not keep it alive. */
async function startNode(flags: readonly string[]): Promise<string> {
  const script = fileURLToPath(new URL('node.js', import.meta.url));
  const child = spawn(process.execPath, [script, ...flags], { stdio: ['pipe', 'pipe', 'inherit'] });
  const [address] = await once(createInterface(child.stdout), 'line');
  for (const handle of [child, child.stdin as Socket, child.stdout as Socket]) handle.unref();
  return address;
}

export class VotingHarness extends DistributedKnowledgeValidator implements ClusterMethods {
  readonly #nodes: readonly string[];
  #attempts = 0;

  static async start(protocol: 'relaying' | 'naive'): Promise<VotingHarness> {
    const nodes = await Promise.all([1, 2, 3, 4].map(() => startNode(protocol === 'naive' ? ['--naive'] : [])));
    await Promise.all(nodes.map((self) => post(self, '/join', { self, nodes })));
    return new VotingHarness(`the ${protocol} vote`, nodes);
  }

  constructor(name: string, nodes: readonly string[]) {
    super({ name, nodes, timeoutMs: 30_000 });
    this.#nodes = nodes;
  }

  async configureByzantineBehavior(node: string) {
    await post(node, '/behavior', { isLying: true });
  }

  async restoreNormalBehavior(node: string) {
    await post(node, '/behavior', { isLying: false });
  }

  /** A liar can split only a close vote, so one honest node votes against every second proposal. */
  async attemptConsensus(proposal: string, honestNodes: string[]) {
    const dissenter = ++this.#attempts % 2 === 0 ? honestNodes.at(-1) : undefined;
    const instance = proposal;
    // Each round ends before the next begins, so the outcome does not depend on timing.
    await Promise.all(this.#nodes.map((node) => post(node, '/vote', { instance, value: node === dissenter ? 'abort' : proposal })));
    await Promise.all(this.#nodes.map((node) => post(node, '/relay', { instance })));
    const reports = await Promise.all(honestNodes.map(async (node) => ({ node, ...(await post<Report>(node, '/decide', { instance })) })));
    return {
      decisions: Object.fromEntries(reports.map(({ node, decision }) => [node, decision])),
      received: reports.flatMap(({ node, inbox }) => inbox.map(({ from, voter, value }) => ({ node, from, topic: voter, value }))),
      validValues: dissenter === undefined ? [] : ['abort'],
    };
  }
}

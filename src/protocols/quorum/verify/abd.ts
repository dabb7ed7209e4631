/** ABD registers as one value: how they are simulated and explored, and their mutants. */
import { formula, type NodeId } from '../../../base/core/index.ts';
import { defineProtocol } from '../../../simulator/index.ts';
import { Abd, type AbdMessage, type AbdRecord, type AbdTask, abdMessages, abdRecords } from '../index.ts';

type Out = Parameters<Abd['step']>[1];

class HalfIsEnough extends Abd {
  protected override isQuorum(servers: readonly NodeId[]): boolean {
    return servers.length * 2 >= this.peers.length - 1;
  }
}

class ReadsOnce extends Abd {
  protected override proceed(task: AbdTask, out: Out): void {
    if (task.write === undefined) this.answer(task, out);
    else super.proceed(task, out);
  }
}

class CountsAlone extends Abd {
  protected override find(task: AbdTask, out: Out): void {
    if (task.write === undefined) return super.find(task, out);
    task.newest = this.state.versions[task.key]?.version ?? task.newest;
    this.proceed(task, out);
  }
}

export const abd = defineProtocol<AbdMessage, AbdRecord, never, { readonly journal: number }, { readonly node: typeof Abd }>({
  name: 'abd',
  message: abdMessages,
  record: abdRecords,
  survives: ['partition', 'loss', 'delay', 'reorder', 'kill', 'pause', 'restart', 'slow-disk', 'clock-jump'],
  parts: { node: Abd },
  settings: { journal: 1000 },
  drawn: { journal: [5, 1000] },
  create: (id, peers, { settings, parts }) => new parts.node(id, peers, settings.journal),
  withoutCas: true,
  mayStall: () => null,
  mutants: [
    { id: 'half-is-enough', about: 'one server less than a majority is enough', expected: 'linearizability', node: HalfIsEnough },
    { id: 'reads-once', about: 'a read does not store what it found', expected: 'linearizability', node: ReadsOnce },
    { id: 'counts-alone', about: 'a write takes the next number of its own server', expected: 'linearizability', node: CountsAlone },
  ],
  compared: [
    {
      name: 'ABD registers',
      survives: 'crashes of a minority',
      // A write that a dead server was asked for stays without an answer: its client has no session and does not repeat it.
      tolerated: () => 0,
      sizes: [3, 5, 7],
      settings: () => ({}),
      messages: formula('4(n-1)', 'Lynch, Shvartsman 1997: two rounds of questions to all and their answers', (n) => 4 * (n - 1)),
      delays: formula('6', 'the same, and the two of the client', () => 6),
      takeOver: false,
    },
  ],
  explore: { about: 'a write and a read at the same time, or a write at a server that may crash' },
});

/**
 * A notice board on three replicas, under one of four consistency models. A replica sends only the posts that it accepted itself.
 * Under `strong`, n1 carries out every operation. Nothing is kept on disk.
 */

import { type Effects, type Input, type NodeId, StateNode } from '../../../src/base/core/index.ts';
import { RetryingClient } from '../../../src/base/ordering/index.ts';
import { type AnyNode, oneServer } from '../../../src/simulator/index.ts';
import { during, split } from '../../lab/model/story.ts';
import { smallProtocol } from './small-protocol.ts';

export const boardModels = ['eventual', 'session', 'causal', 'strong'] as const;
export type BoardModel = (typeof boardModels)[number];

type Post = { text: string; origin: NodeId; causes: string[] };
/** `token` is the post that the client's session has seen, or empty. */
type Call = { client: NodeId; id: number; session: number; post: string; token: string };
type Message = { type: 'posts'; posts: Post[] } | { type: 'ask'; call: Call } | { type: 'result'; call: Call; value: string };
type Out = Effects<Message, never, never>;

const REPEAT_US = 500_000;
const PATIENCE_US = 4_000_000;

class Board extends StateNode<{ posts: Post[]; waiting: Call[] }, Message> {
  readonly id: NodeId;
  readonly model: BoardModel;

  constructor(id: NodeId, model: BoardModel) {
    super({ posts: [], waiting: [] });
    this.id = id;
    this.model = model;
  }

  get visible(): string[] {
    const shown: string[] = [];
    for (const { text, causes } of this.state.posts.toSorted((a, b) => a.causes.length - b.causes.length || a.origin - b.origin))
      if (this.model !== 'causal' || causes.every((cause) => shown.includes(cause))) shown.push(text);
    return [...new Set(shown)];
  }

  step(input: Input<Message, never>, out: Out): void {
    if (input.kind === 'start' || input.kind === 'timer') out.timer(0, input.now + REPEAT_US);
    if (input.kind === 'timer') this.publish(out);
    if (input.kind === 'message') this.receive(input.from, input.message, out);
    if (input.kind === 'request') {
      const { id, session, op } = input.request;
      this.state.waiting.push({ client: input.from, id, session, post: '', token: '', ...(op as Partial<Call>) });
    }
    for (const call of this.state.waiting) {
      if (this.model === 'strong' && this.id !== 1) {
        if (input.kind !== 'message') out.send(1, { type: 'ask', call }, 0);
      } else if (this.model === 'eventual' || call.token === '' || this.visible.includes(call.token))
        this.finish(call, this.execute(call, out), out);
    }
  }

  receive(from: NodeId, message: Message, out: Out): void {
    if (message.type === 'ask') out.send(from, { ...message, type: 'result', value: this.execute(message.call, out) }, 0);
    else if (message.type === 'result') this.finish(message.call, message.value, out);
    else this.state.posts = [...this.state.posts.filter(({ origin }) => origin !== from), ...message.posts];
  }

  execute({ post }: Call, out: Out): string {
    if (post === '') return this.visible.join(' ') || 'nothing';
    if (!this.visible.includes(post)) this.state.posts.push({ text: post, origin: this.id, causes: this.visible });
    this.publish(out);
    return 'done';
  }

  finish({ client, id, session }: Call, value: string, out: Out): void {
    const rest = this.state.waiting.filter((call) => call.client !== client || call.id !== id);
    if (rest.length < this.state.waiting.length) out.reply(client, { id, session, outcome: 'ok', value });
    this.state.waiting = rest;
  }

  publish(out: Out): void {
    const posts = this.state.posts.filter(({ origin }) => origin === this.id);
    for (const to of [1, 2, 3]) if (to !== this.id && posts.length > 0) out.send(to, { type: 'posts', posts }, 0);
  }
}

export default smallProtocol<Message, never, never, { consistency: BoardModel }, object>(
  {
    name: 'notice-board',
    timers: ['repeat'],
    settings: { consistency: 'eventual' },
    create: (id, _peers, { settings }) => new Board(id, settings.consistency),
    client(id, servers, { incarnation }) {
      const config = { servers, incarnation, duplicates: false, attemptUs: PATIENCE_US, giveUpUs: PATIENCE_US, backoffUs: PATIENCE_US };
      return new RetryingClient(id, config, oneServer(id, config)) as unknown as AnyNode;
    },
    describe(node) {
      const { id, visible } = node as unknown as Board;
      const belief = `has ${visible.map((text) => `“${text}”`).join(' and ') || 'no post'} on its board`;
      return { role: 'replica', epoch: id, value: visible.join(' ') || 'no posts', belief };
    },
    describeMessage: (message) => ({ epoch: (message as { posts?: Post[] }).posts?.[0]?.origin ?? 0 }),
    actions: {
      post: { takes: { key: 'string' }, request: ({ key }) => ({ post: key }) },
      read: { reads: true, request: () => ({}), result: String },
      reread: { reads: true, takes: { key: 'string' }, request: ({ key }) => ({ token: key }), result: String },
    },
  },
  {
    sizes: [3],
    controls: [{ setting: 'consistency', label: 'Model', choices: boardModels }],
    operations: () => [
      { label: 'Post “Me too”', f: 'post', key: 'Me too' },
      { label: 'Read', f: 'read' },
      { label: 'Read as Ana', f: 'reread', key: 'Lunch?' },
    ],
    hint: 'Ana’s reads carry a session token for her post “Lunch?”. Under the strong model, n1 answers everything.',
    experiment: {
      label: 'Miss your own post',
      change: ({ operations }) => ({
        faults: during(200, 2000, split([3], 3)),
        operations: [...operations, { atMs: 700, node: 'n3', f: 'reread', key: 'Lunch?' }],
      }),
      atMs: 900,
    },
    opening: { nodes: 3, operations: [{ atMs: 300, node: 'n1', f: 'post', key: 'Lunch?' }], atMs: 340, selected: 3 },
  },
);

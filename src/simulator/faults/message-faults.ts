/**
 * Faults of single messages between servers. A message is named by its link and its number there, so a fault of another
 * link does not move it. The link treats the message as usual first, and all other messages keep their times.
 */
import { type NodeId, Random } from '../../base/core/index.ts';
import type { JsonSchema } from '../../verdicts/scenario/index.ts';
import type { MessageFault } from '../plans/plan.ts';
import { namesOf } from '../world/names.ts';
import type { World } from '../world/world.ts';

const common = {
  from: { type: 'string' },
  to: { type: 'string' },
  number: { type: 'integer', minimum: 1 },
  atMs: { type: 'number', minimum: 0 },
} as const;

const faultWith = (action: string, more: { readonly [name: string]: JsonSchema }): JsonSchema => ({
  type: 'object',
  properties: { action: { const: action }, ...common, ...more },
  required: ['action', 'from', 'to', 'number', ...Object.keys(more)],
});

export const messageFaultsSchema: JsonSchema = {
  type: 'array',
  maxItems: 1000,
  items: {
    oneOf: [
      /* @__PURE__ */ faultWith('drop', {}),
      /* @__PURE__ */ faultWith('delay', { byMs: { type: 'number', minimum: 0, maximum: 1e9 } }),
      /* @__PURE__ */ faultWith('rewrite', { variant: { type: 'integer', minimum: 0, maximum: 1e9 } }),
    ],
  },
};

export class MessageFaults {
  readonly #world: World;
  readonly #faults = new Map<string, MessageFault>();
  readonly #sent = new Map<string, number>();

  constructor(world: World, faults: readonly MessageFault[]) {
    this.#world = world;
    const names = namesOf(world.plan);
    for (const fault of faults) this.#faults.set(`${names.indexOf(fault.from) + 1} ${names.indexOf(fault.to) + 1} ${fault.number}`, fault);
  }

  /** Counts a message on its link, and returns its fault if it has one. */
  next(from: NodeId, to: NodeId): MessageFault | undefined {
    const link = `${from} ${to}`;
    const number = (this.#sent.get(link) ?? 0) + 1;
    this.#sent.set(link, number);
    return this.#faults.get(`${link} ${number}`);
  }

  /** Another message that `from` could have sent, with its valid proof. The sender counts as Byzantine from now on. */
  rewrite(from: NodeId, message: unknown, variant: number): unknown {
    const world = this.#world;
    const { speech, message: schema } = world.subject;
    world.lied(from);
    const random = new Random(world.plan.seed, 'rewrite', from, variant);
    const lie = speech?.lie(random, message, from, world.nodes[from - 1] ?? null) ?? schema.mutate(random, message);
    const proved = speech?.proved(lie) ?? null;
    return speech === undefined || proved === null ? lie : speech.withProof(lie, world.crypto.sign(from, proved.content, proved.proof));
  }
}

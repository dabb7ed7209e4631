/** For tests: small protocols of the kind that users write. */
import { type Effects, type Input, type NodeId, type Request, StateNode } from '../base/core/index.ts';
import { defineProtocol, type ProtocolSpec } from './definition/define-protocol.ts';
import type { Subject } from './definition/subject.ts';

type Saved = { key: number; value: number };
type Out = Effects<never, Saved, never>;

/** `forgets`: it does not read its disk after a restart. `reads`: it answers only reads. `nothing`: it never answers. */
export type Flaw = 'none' | 'forgets' | 'reads' | 'nothing';

/** The first node keeps all data on its disk, and the others send clients to it. */
class Primary extends StateNode<{ values: { [key: number]: number }; waiting: [NodeId, Request][]; saves: number }, never, Saved> {
  readonly id: NodeId;
  readonly flaw: Flaw;

  constructor(id: NodeId, flaw: Flaw) {
    super({ values: {}, waiting: [], saves: 0 });
    this.id = id;
    this.flaw = flaw;
  }

  step(input: Input<never, Saved>, out: Out): void {
    const { values, waiting } = this.state;
    if (input.kind === 'start' && this.flaw !== 'forgets') for (const { key, value } of input.records) values[key] = value;
    if (input.kind === 'request') this.asked(input.from, input.request, out);
    if (input.kind !== 'persisted') return;
    // One record at a time is written.
    const [client, { id, session, op }] = waiting.shift() as [NodeId, Request];
    values[(op as Saved).key] = (op as Saved).value;
    out.reply(client, { id, session, outcome: 'ok', value: null });
    if (waiting[0] !== undefined) this.save(waiting[0][1], out);
  }

  asked(client: NodeId, request: Request, out: Out): void {
    const { id, session, op, mode } = request;
    if (this.flaw === 'nothing' || (this.flaw === 'reads' && mode === 'write')) return;
    if (this.id !== 1) out.reply(client, { id, session, outcome: 'fail', leader: 1 });
    else if (mode !== 'write') out.reply(client, { id, session, outcome: 'ok', value: this.state.values[(op as Saved).key] ?? null });
    else if (this.state.waiting.push([client, request]) === 1) this.save(request, out);
  }

  save({ op }: Request, out: Out): void {
    const { key, value } = op as Saved;
    out.persist(++this.state.saves, { key, value });
  }
}

export const primaryStore = (flaw: Flaw, more: Partial<ProtocolSpec<never, Saved, never, object, object>> = {}): Subject =>
  defineProtocol({ name: 'primary', create: (id) => new Primary(id, flaw), withoutCas: true, survives: ['kill'], ...more }).subject();

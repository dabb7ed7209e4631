/**
 * Writes a run as trace records: operations, messages, faults, beliefs, applied commands and notes. A detailed trace adds what
 * pictures need, in fields and beliefs that begin with `x-`: the state of each server, arrival times and violations.
 */
import {
  type ApplyIndication,
  type BeliefKind,
  checkFields,
  getOrCreate,
  type NodeId,
  type OptionFields,
  type Reply,
  type Request,
  type Value,
} from '../../base/core/index.ts';
import type { MessageChange, NodeState, TraceDetails } from '../../verdicts/report/index.ts';
import { type Header, TRACE_VERSION, type TraceRecord } from '../../verdicts/trace/index.ts';
import type { Descriptions } from '../definition/descriptions.ts';
import type { AnyNode, Subject } from '../definition/subject.ts';
import { faultUs } from '../faults/link-faults.ts';
import type { Plan } from '../plans/plan.ts';
import { actionOf } from '../plans/script.ts';
import { namesOf } from '../world/names.ts';
import type { Observer, OperationHalf, Payload, Route, WatchedWorld } from '../world/observer.ts';
import { homeOf } from './placement.ts';

type Phase = 'send' | 'deliver' | 'drop';

/** A server from its start to its crash. */
interface Life {
  readonly node: AnyNode;
  readonly indications: unknown[];
  /** The last description that was written. */
  state?: NodeState;
}

export interface RecorderOptions {
  /** Adds what pictures need. */
  readonly descriptions?: Descriptions;
  /** Adds the lines that nodes print, as notes whose `x-printedBy` names the node. */
  readonly logs?: boolean;
  /**
   * For a scenario's trace, which checkers read: its own header with its names for the servers, the beliefs of all servers as one
   * group, and no messages or applied commands.
   */
  readonly scenario?: Header;
}

const RECORDER_FIELDS: OptionFields<RecorderOptions> = { descriptions: 'warn', logs: 'warn', scenario: 'refuse' };

/** The indication with which a node reports a line of its log. */
export interface Printed {
  readonly kind: 'x-printed';
  readonly text: string;
}

/** The node that printed this record, or undefined if it is no log line. */
export const printedBy = (record: TraceRecord): string | undefined => (record as { readonly 'x-printedBy'?: string })['x-printedBy'];

export class Recorder implements Observer {
  readonly #subject: Subject;
  readonly #names: readonly string[];
  readonly #write: (record: TraceRecord & TraceDetails) => void;
  readonly #detailed: boolean;
  readonly #descriptions: Descriptions | undefined;
  readonly #logs: boolean;
  readonly #isScenario: boolean;
  readonly #lives = new Map<NodeId, Life>();
  /** By server: what it has indicated in the current step. */
  readonly #indicatedNow = new Map<NodeId, unknown[]>();
  /** By server: the local time of the timer that is shown. */
  readonly #timers = new Map<NodeId, number | undefined>();
  /** The text of each payload. A message is often sent to several nodes, and written again when it arrives. */
  readonly #bodies = new WeakMap<object, string>();
  #world: WatchedWorld = { now: 0, localNow: () => 0 };
  #seq = 0;

  /** `write` receives the records one after another, the header first. */
  constructor(subject: Subject, plan: Plan, write: (record: TraceRecord) => void, options: RecorderOptions = {}) {
    checkFields('Recorder', options, RECORDER_FIELDS);
    const { descriptions, logs = false, scenario } = options;
    this.#subject = subject;
    this.#names = scenario?.nodes ?? namesOf(plan);
    this.#isScenario = scenario !== undefined;
    this.#write = write;
    this.#detailed = descriptions !== undefined;
    this.#descriptions = descriptions;
    this.#logs = logs;
    this.#write(
      scenario ?? {
        type: 'header',
        trace: TRACE_VERSION,
        seed: plan.seed,
        source: `lightcone simulator, ${subject.name}`,
        ...(subject.model === null ? {} : { model: subject.model }),
        ...(subject.epochs === undefined ? {} : { epochs: subject.epochs }),
        nodes: this.#names.slice(0, plan.nodes),
        ...(this.#detailed ? this.#headerDetails(plan) : {}),
      },
    );
  }

  /** Only for a detailed trace. */
  get #describe(): Descriptions {
    return this.#descriptions as Descriptions;
  }

  #headerDetails(plan: Plan): TraceDetails {
    const homes = this.#names.flatMap((name, i) =>
      homeOf(plan, i + 1) === i + 1 ? [] : [[name, this.#name(homeOf(plan, i + 1))] as const],
    );
    return { 'x-toleratedLiars': this.#subject.survivesLiars?.(plan.nodes, plan.settings) ?? 0, 'x-homes': Object.fromEntries(homes) };
  }

  begin(world: WatchedWorld): void {
    this.#world = world;
  }

  #at(): { seq: number; timeNs: number } {
    return { seq: this.#seq++, timeNs: this.#world.now * 1000 };
  }

  #name(id: NodeId): string {
    return this.#names[id - 1] as string;
  }

  #message(phase: Phase, from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number, details?: TraceDetails): void {
    if (this.#isScenario) return;
    const [seq, timeNs] = [this.#seq++, this.#world.now * 1000];
    const record = {
      type: 'msg',
      seq,
      timeNs,
      phase,
      from: this.#name(from),
      to: this.#name(to),
      id,
      body: this.#cachedBody(kind, payload),
    } as const;
    this.#write(details === undefined ? record : Object.assign(record, details));
  }

  #cachedBody(kind: Payload, payload: unknown): string {
    if (!this.#detailed || typeof payload !== 'object' || payload === null) return this.#body(kind, payload);
    return getOrCreate(this.#bodies, payload, () => this.#body(kind, payload));
  }

  #body(kind: Payload, payload: unknown): string {
    if (kind === 'message') return this.#subject.message.render(payload);
    if (kind === 'request') {
      const { mode, op, session, id } = payload as Request;
      return `request ${session}/${id} ${mode} ${JSON.stringify(op)}`;
    }
    const { outcome, value, code, session, id } = payload as Reply;
    return `reply ${session}/${id} ${outcome}${code === undefined ? '' : ` ${code}`}${value === undefined ? '' : ` ${JSON.stringify(value)}`}`;
  }

  sent(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number, route?: Route): void {
    this.#message(
      'send',
      from,
      to,
      kind,
      payload,
      id,
      this.#detailed && route !== undefined ? this.#details(kind, payload, route) : undefined,
    );
  }

  #details(kind: Payload, payload: unknown, route: Route): TraceDetails {
    const { messageTypes } = this.#subject;
    const look =
      kind === 'message'
        ? { ...(messageTypes && { type: messageTypes.of(payload) }), ...this.#describe.describedMessage(this.#subject, payload) }
        : {};
    const change = this.#change(route);
    return { 'x-look': look, ...(route.dueUs === null ? {} : { 'x-dueUs': route.dueUs }), ...(change && { 'x-change': change }) };
  }

  #change({ fault, payload }: Route): MessageChange | undefined {
    if (fault === undefined) return undefined;
    const atUs = Math.max(this.#world.now, faultUs(fault.atMs ?? 0));
    return {
      action: fault.action,
      atUs,
      ...(fault.action === 'rewrite'
        ? { text: this.#describe.describedMessage(this.#subject, payload).text ?? this.#body('message', payload) }
        : {}),
    };
  }

  stepped(id: NodeId, node: AnyNode, timers: () => ReadonlyMap<number, number>): void {
    if (!this.#detailed) return;
    let life = this.#lives.get(id);
    if (life?.node !== node) {
      life = { node, indications: [] };
      this.#lives.set(id, life);
    }
    for (const indication of this.#indicatedNow.get(id) ?? []) life.indications.push(indication);
    this.#indicatedNow.delete(id);
    const state = this.#writeState(id, life);
    const localUs = state.timer === undefined ? undefined : timers().get(this.#subject.timers.indexOf(state.timer));
    if (localUs !== this.#timers.get(id))
      this.believed(id, 'x-timer', localUs === undefined ? null : localUs - this.#world.localNow(id) + this.#world.now, 0);
    this.#timers.set(id, localUs);
  }

  #writeState(id: NodeId, life: Life): NodeState {
    const state = this.#describe.describedState(this.#subject, life.node, life.indications);
    if (life.state === undefined || !this.#describe.isSameState(state, life.state)) {
      life.state = state;
      this.believed(id, 'x-state', life.state as Value, 0);
    }
    return state;
  }

  violated(invariant: string, text: string, operations: readonly number[]): void {
    // A violation ends its step early, before the state that caused it was written.
    for (const [id, life] of this.#lives) this.#writeState(id, life);
    if (this.#detailed) this.#write({ type: 'note', ...this.#at(), text, 'x-violation': { invariant, operations } });
  }

  dropped(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void {
    this.#message('drop', from, to, kind, payload, id);
  }

  delivered(from: NodeId, to: NodeId, kind: Payload, payload: unknown, id: number): void {
    this.#message('deliver', from, to, kind, payload, id);
  }

  believed(node: NodeId, kind: string, value: Value, epoch: number): void {
    const name = this.#names[node - 1];
    if (name === undefined) return;
    this.#write({
      type: 'belief',
      ...this.#at(),
      node: name,
      subject: !this.#isScenario && (kind === 'role' || kind === 'epoch') ? name : 'group',
      kind: kind as BeliefKind,
      value: kind === 'leader' && typeof value === 'number' ? (this.#names[value - 1] ?? null) : value,
      ...(epoch === 0 && !this.#isScenario ? {} : { epoch }),
      ...(this.#isScenario ? {} : { localNs: this.#world.localNow(node) * 1000 }),
    });
  }

  indicated(node: NodeId, indication: unknown): void {
    if (this.#isScenario) return;
    if (this.#detailed) this.#indicatedNow.set(node, [...(this.#indicatedNow.get(node) ?? []), indication]);
    const { kind } = indication as { kind?: string };
    if (kind === 'x-printed' && this.#logs) {
      const line = { type: 'note', ...this.#at(), text: (indication as Printed).text, 'x-printedBy': this.#name(node) } as const;
      this.#write(line);
    }
    if (kind === 'x-fault') {
      const { text, hit = this.#name(node) } = indication as { readonly text: string; readonly hit?: string };
      this.#write({ type: 'note', ...this.#at(), text, 'x-faultAt': this.#name(node), 'x-faultHit': hit });
    }
    if (kind === 'restore') this.#note(`${this.#name(node)} restored a snapshot of ${(indication as { index: number }).index} positions`);
    if (kind !== 'apply') return;
    const { first, commands } = indication as ApplyIndication;
    commands.forEach((command, i) => {
      if (command !== null) this.#write({ type: 'apply', ...this.#at(), node: this.#name(node), index: first + i, op: command.op });
    });
  }

  operation(half: OperationHalf, via?: NodeId): void {
    const { phase, process, f, key, value, server, revision, code } = half;
    this.#write({
      type: 'op',
      ...this.#at(),
      phase,
      process,
      f,
      ...(key === undefined ? {} : { key }),
      ...(value === undefined ? {} : { value }),
      ...(this.#names[server - 1] === undefined ? {} : { node: this.#name(server) }),
      ...(revision === undefined ? {} : { revision }),
      ...(code === undefined ? {} : { code }),
      ...(this.#detailed ? this.#operationDetails(half, via) : {}),
    });
  }

  #operationDetails({ phase, f, value = null }: OperationHalf, via: NodeId | undefined): TraceDetails {
    const action = actionOf(this.#subject, f);
    if (phase === 'ok') return action?.result === undefined ? {} : { 'x-result': this.#describe.asText(action.result(value)) };
    return { ...(via === undefined ? {} : { 'x-via': this.#name(via) }), ...(action && { 'x-reads': action.reads === true }) };
  }

  fault(phase: 'start' | 'end', fault: string, detail: Value): void {
    this.#write({ type: 'fault', ...this.#at(), phase, fault, detail });
  }

  note(text: string): void {
    this.#note(text);
  }

  #note(text: string): void {
    this.#write({ type: 'note', ...this.#at(), text });
  }
}

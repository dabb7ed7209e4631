/**
 * Turns the records of a trace into a recording. Any trace with times will do, also that of a real system. The detailed trace
 * of a simulated run adds states, arrival times and violations.
 */
import type { NodeId } from '../../base/core/index.ts';
import { cutLinks, type Fault, faultKinds, momentaryFaults } from '../scenario/index.ts';
import type { FaultRecord, Header, MessageRecord, OperationRecord, TraceRecord } from '../trace/index.ts';
import { faultInWords } from './fault-words.ts';
import { NodeTrack, shortValue } from './recorded-states.ts';
import type { RecordedFault, RecordedMessage, RecordedOperation, RecordedViolation, Recording, TraceDetails } from './recording.ts';

type Draft<T> = { -readonly [K in keyof T]: T[K] };

const crashes: ReadonlySet<string> = new Set(['kill', 'torn-write', 'power-loss', 'disk-loss']);
const UNKNOWN = -1;

export class RecordingBuilder {
  #header: Pick<Header, 'epochs'> & TraceDetails = {};
  #servers: readonly string[] = [];
  readonly #nodes: NodeTrack[] = [];
  readonly #ids = new Map<string, NodeId>();
  readonly #messages: Draft<RecordedMessage>[] = [];
  readonly #messageIndexes = new Map<number, number>();
  readonly #sentOnLink = new Map<string, number>();
  readonly #deliveries: number[] = [];
  readonly #operations: Draft<RecordedOperation>[] = [];
  readonly #openOperations = new Map<number, Draft<RecordedOperation>>();
  readonly #faults: Draft<RecordedFault>[] = [];
  readonly #violations: RecordedViolation[] = [];
  #nowUs = 0;

  /** The header comes first. */
  add(record: TraceRecord & TraceDetails): void {
    if (record.type === 'header') {
      this.#header = record;
      this.#servers = record.nodes ?? [];
      for (const name of this.#servers) this.#id(name);
      return;
    }
    this.#nowUs = Math.max(this.#nowUs, Math.round((record.timeNs ?? 0) / 1000));
    if (record.type === 'msg') this.#message(record);
    else if (record.type === 'op') this.#operation(record);
    else if (record.type === 'fault') this.#fault(record);
    else if (record.type === 'belief') this.#track(record.node).believe(this.#nowUs, record, this.#header, (name) => this.#server(name));
    else if (record.type === 'apply') this.#track(record.node).apply(this.#nowUs, record.index, record.op);
    else if (record.type === 'note' && record['x-violation'] !== undefined)
      this.addViolation({ ...record['x-violation'], message: record.text });
    else if (record.type === 'note' && record['x-faultAt'] !== undefined) {
      const node = this.#server(record['x-faultAt']);
      this.#faults.push({ kind: 'effect', text: record.text, node, cuts: [], startUs: this.#nowUs, endUs: this.#nowUs });
    }
  }

  /** A violation shows from the end of its last operation on. Without operations it shows from the newest record on. */
  addViolation({ invariant, message, operations }: Omit<RecordedViolation, 'atUs'>): void {
    const times = operations.flatMap((row) => this.#operations[row] ?? []).map(({ startUs, endUs }) => endUs ?? startUs);
    this.#violations.push({
      invariant,
      message,
      operations,
      atUs: times.length === 0 ? this.#nowUs : times.reduce((a, b) => Math.max(a, b)),
    });
  }

  build(endUs = this.#nowUs): Recording {
    const usualUs = this.#usualDelayUs();
    for (const message of this.#messages) if (message.dueUs === UNKNOWN) message.dueUs = message.sentUs + usualUs;
    return {
      nodes: this.#nodes.map(({ name, states, timers }) => ({ name, home: this.#server(this.#header['x-homes']?.[name]), states, timers })),
      servers: this.#servers.length,
      messages: this.#messages,
      deliveries: this.#deliveries,
      operations: this.#operations,
      faults: this.#faults,
      violations: this.#violations.toSorted((a, b) => a.atUs - b.atUs),
      toleratedLiars: this.#header['x-toleratedLiars'] ?? 0,
      endUs,
    };
  }

  /** A lost message has no time of arrival. It is drawn at the median speed of the first messages between servers. */
  #usualDelayUs(): number {
    const sample = this.#messages.filter(({ number, dueUs }) => number > 0 && dueUs !== UNKNOWN).slice(0, 15);
    return sample.map(({ sentUs, dueUs }) => dueUs - sentUs).sort((a, b) => a - b)[sample.length >> 1] ?? 50_000;
  }

  #id(name: string): NodeId {
    if (!this.#ids.has(name)) this.#ids.set(name, this.#nodes.push(new NodeTrack(name)));
    return this.#ids.get(name) as NodeId;
  }

  #server(name: string | undefined): NodeId {
    return name === undefined ? 0 : this.#servers.indexOf(name) + 1;
  }

  #track(name: string): NodeTrack {
    return this.#nodes[this.#id(name) - 1] as NodeTrack;
  }

  #message(record: MessageRecord & TraceDetails): void {
    if (record.phase === 'send') {
      this.#send(record);
      return;
    }
    let index = this.#messageIndexes.get(record.id);
    if (index === undefined) return;
    let message = this.#messages[index] as Draft<RecordedMessage>;
    if (message.fate !== 'open') {
      // A duplicate. It goes to the end, so that the indexes of the others stay.
      message = { ...message, dueUs: this.#nowUs, deliveredUs: null };
      index = this.#messages.push(message) - 1;
    }
    const atOnce = this.#nowUs === message.sentUs;
    if (record.phase === 'deliver') {
      message.deliveredUs = this.#nowUs;
      this.#deliveries.push(index);
    }
    message.fate = record.phase === 'deliver' ? 'delivered' : atOnce ? 'lost' : 'unheard';
    if (message.dueUs === UNKNOWN && message.fate !== 'lost') message.dueUs = this.#nowUs;
  }

  #send(record: MessageRecord & TraceDetails): void {
    if (record.from === record.to) return;
    const [from, to] = [this.#id(record.from), this.#id(record.to)];
    const link = `${from} ${to}`;
    const number = Math.max(from, to) > this.#servers.length ? 0 : (this.#sentOnLink.get(link) ?? 0) + 1;
    this.#sentOnLink.set(link, number);
    this.#messageIndexes.set(record.id, this.#messages.length);
    const { body: text, 'x-look': look, 'x-dueUs': dueUs = UNKNOWN, 'x-change': change } = record;
    const type = look?.type ?? /^[\w-]*/.exec(text)?.[0] ?? '';
    const message = {
      ...look,
      from,
      to,
      number,
      type,
      text: look?.text ?? text,
      sentUs: this.#nowUs,
      dueUs,
      deliveredUs: null,
      fate: 'open' as const,
    };
    this.#messages.push(change === undefined ? message : { ...message, change });
  }

  #operation(record: OperationRecord & TraceDetails): void {
    const { phase, process, f, key, value } = record;
    if (phase === 'invoke') {
      const named = key === undefined || key === null || key === 0 ? [] : [shortValue(key)];
      const given = value === undefined || value === null ? [] : [shortValue(value)];
      const operation = {
        node: this.#server(record['x-via'] ?? record.node),
        text: [f, [...named, ...given].join(f === 'write' ? ' = ' : ' ')].join(' ').trim(),
        reads: record['x-reads'] ?? f === 'read',
        startUs: this.#nowUs,
        endUs: null,
        outcome: null,
        result: '',
      };
      this.#operations.push(operation);
      this.#openOperations.set(process, operation);
      return;
    }
    const operation = this.#openOperations.get(process);
    if (operation === undefined) return;
    this.#openOperations.delete(process);
    operation.node ||= this.#server(record.node);
    operation.endUs = this.#nowUs;
    operation.outcome = phase;
    if (phase !== 'ok') operation.result = record.code === 'LC_TIMEOUT' ? 'no answer' : phase === 'fail' ? 'refused' : 'unknown';
    else operation.result = record['x-result'] ?? (!operation.reads ? 'done' : (value ?? null) === null ? 'nothing' : shortValue(value));
  }

  #fault({ phase, fault: kind, detail }: FaultRecord): void {
    const fault =
      typeof detail === 'object' && detail !== null && faultKinds.some((known) => known === kind)
        ? ({ ...detail, fault: kind } as unknown as Fault)
        : null;
    const text = fault === null ? kind : faultInWords(fault);
    const node = fault !== null && fault.fault !== 'partition' && 'node' in fault ? this.#server(fault.node) : 0;
    const track = this.#nodes[node - 1];
    if (phase === 'start') {
      const links = fault?.fault === 'partition' ? cutLinks(fault, this.#servers) : [];
      const cuts = links.map(([from, to]) => [this.#server(from), this.#server(to)] as const);
      const momentary = momentaryFaults.some((each) => each === kind);
      this.#faults.push({ kind, text, node, cuts, startUs: this.#nowUs, endUs: momentary ? this.#nowUs : null });
      if (crashes.has(kind) || kind === 'restart') track?.crash(this.#nowUs);
      if (kind === 'restart' && !this.#isHeldDown(node)) track?.restart(this.#nowUs);
      return;
    }
    const begun = this.#faults.find((each) => each.endUs === null && each.text === text);
    if (begun !== undefined) begun.endUs = this.#nowUs;
    if (crashes.has(kind) && !this.#isHeldDown(node)) track?.restart(this.#nowUs);
  }

  #isHeldDown(node: NodeId): boolean {
    return this.#faults.some((fault) => fault.node === node && fault.endUs === null && crashes.has(fault.kind));
  }
}

/** The recording of a whole trace. */
export function recordingOf(records: Iterable<TraceRecord>): Recording {
  const builder = new RecordingBuilder();
  for (const record of records) builder.add(record);
  return builder.build();
}

/** Records what the nodes of a run send and print, and describes where two runs of one seed first differ. */
import type { NodeId } from '../../../base/core/index.ts';
import { namesOf, type Observer, type Plan, type Printed } from '../../../simulator/index.ts';
import type { Segment } from '../runtime/network/segment.ts';

interface Event {
  readonly timeUs: number;
  /** `api-1 sent to postgres`, or `api-1 printed`. */
  readonly actor: string;
  /** All bytes of a message as Latin-1, or a line of a log. */
  readonly text: string;
}

const CHARACTERS_BEFORE = 50;
const CHARACTERS_AFTER = 50;
const SECRET_HEADER = /^((?:proxy-)?authorization|(?:set-)?cookie|[\w-]*(?:key|token|secret|auth)): *([^\r\n]*)/gim;

const ignore = (): void => undefined;

export class RunLog implements Observer {
  readonly messages: Event[] = [];
  readonly lines: Event[] = [];
  readonly dropped = ignore;
  readonly delivered = ignore;
  readonly believed = ignore;
  readonly fault = ignore;
  readonly note = ignore;
  readonly #names: readonly string[];
  #world = { now: 0 };

  constructor(plan: Plan) {
    this.#names = namesOf(plan);
  }

  begin(world: { readonly now: number }): void {
    this.#world = world;
  }

  sent(from: NodeId, to: NodeId, kind: string, payload: unknown): void {
    const { kind: part, data } = payload as Segment;
    if (kind === 'message' && part === 'ack') return;
    const text = kind !== 'message' ? JSON.stringify(payload) : part === 'data' ? Buffer.from(data).toString('latin1') : `(TCP ${part})`;
    this.messages.push({ timeUs: this.#world.now, actor: `${this.#names[from - 1]} sent to ${this.#names[to - 1]}`, text });
  }

  indicated(node: NodeId, indication: unknown): void {
    const { kind, text } = indication as Printed;
    if (kind === 'x-printed') this.lines.push({ timeUs: this.#world.now, actor: `${this.#names[node - 1]} printed`, text });
  }
}

/** The text around a position, on one line and without the values of headers that hold credentials. */
function excerpt(text: string, at: number): string {
  const masked = text.replace(
    SECRET_HEADER,
    (line, _name, value: string) => line.slice(0, line.length - value.length) + '*'.repeat(value.length),
  );
  const [from, to] = [Math.max(0, at - CHARACTERS_BEFORE), at + CHARACTERS_AFTER];
  const shown = masked.slice(from, to).replace(/[^\x20-\x7e]+/g, ' ');
  return `"${from > 0 ? '...' : ''}${shown.trim()}${to < text.length ? '...' : ''}"`;
}

const timeOf = ({ timeUs }: Event): string => `${(timeUs / 1000).toFixed(3)} ms`;

function compare(one: readonly Event[], other: readonly Event[]): { readonly timeUs: number; readonly text: string } | null {
  const isSame = (a: Event, b: Event | undefined): boolean => a.timeUs === b?.timeUs && a.actor === b.actor && a.text === b.text;
  const [longer, shorter] = one.length >= other.length ? [one, other] : [other, one];
  const index = longer.findIndex((event, i) => !isSame(event, shorter[i]));
  const [a, b] = [longer[index], shorter[index]];
  if (a === undefined) return null;
  if (b === undefined) return { timeUs: a.timeUs, text: `at ${timeOf(a)} ${a.actor} ${excerpt(a.text, 0)} in one run only` };
  let at = 0;
  while (a.actor === b.actor && a.text !== b.text && a.text[at] === b.text[at]) at++;
  const context = a.timeUs === b.timeUs && a.actor === b.actor ? '' : `at ${timeOf(b)} ${b.actor} `;
  const text = `at ${timeOf(a)} ${a.actor} ${excerpt(a.text, at)} in one run, and ${context}${excerpt(b.text, at)} in the other`;
  return { timeUs: Math.min(a.timeUs, b.timeUs), text };
}

/** A sentence to append, or an empty text if the runs sent and printed the same. A log line is named if it differs no later. */
export function describeFirstDifference(one: RunLog, other: RunLog): string {
  const [message, line] = [compare(one.messages, other.messages), compare(one.lines, other.lines)];
  const found = line !== null && (message === null || line.timeUs <= message.timeUs) ? [line, message] : [message];
  const texts = found.flatMap((difference) => difference?.text ?? []);
  return texts.length === 0 ? '' : `. The first difference: ${texts.join('; then ')}`;
}

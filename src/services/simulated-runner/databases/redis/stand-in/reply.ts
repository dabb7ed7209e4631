/**
 * What a command answers, and how it is written in the version of the protocol that the client speaks (RESP 2 or 3).
 * Texts are bytes: each character stands for one.
 */

/** A short word such as OK. */
export class Status {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** An error that Redis answers, with its code as the first word. */
export class Failure extends Error {}

export class Double {
  readonly value: number;
  constructor(value: number) {
    this.value = value;
  }
}

/** Several answers. RESP 2 has lists only; `pairs` and `map` give two items for each element. */
export class Several {
  readonly kind: 'set' | 'map' | 'pairs' | 'push' | 'none';
  readonly items: readonly Reply[];
  constructor(kind: Several['kind'], items: readonly Reply[] = []) {
    this.kind = kind;
    this.items = items;
  }
}

export type Reply = string | number | bigint | null | Status | Failure | Double | Several | readonly Reply[];

export const OK = new Status('OK');
/** A list that is not there. */
export const NO_LIST = new Several('none');

export const inDigits = (value: number): string => (Number.isFinite(value) ? String(value) : value > 0 ? 'inf' : '-inf');

const text = (bytes: string): string => `$${bytes.length}\r\n${bytes}\r\n`;

/** `version`: 2 or 3. */
export function encode(reply: Reply, version: number): string {
  const list = (mark: string, items: readonly Reply[], length = items.length): string =>
    `${mark}${length}\r\n${items.map((item) => encode(item, version)).join('')}`;
  if (reply === null) return version === 2 ? '$-1\r\n' : '_\r\n';
  if (typeof reply === 'string') return text(reply);
  if (typeof reply === 'number' || typeof reply === 'bigint') return `:${reply}\r\n`;
  if (reply instanceof Status) return `+${reply.text}\r\n`;
  if (reply instanceof Failure) return `-${reply.message}\r\n`;
  if (reply instanceof Double) return version === 2 ? text(inDigits(reply.value)) : `,${inDigits(reply.value)}\r\n`;
  if (!(reply instanceof Several)) return list('*', reply);
  const { kind, items } = reply;
  if (kind === 'none') return version === 2 ? '*-1\r\n' : '_\r\n';
  if (version === 2) return list('*', items);
  if (kind === 'map') return list('%', items, items.length / 2);
  if (kind === 'pairs')
    return list(
      '*',
      Array.from({ length: items.length / 2 }, (_, i) => items.slice(2 * i, 2 * i + 2)),
    );
  return list(kind === 'set' ? '~' : '>', items);
}

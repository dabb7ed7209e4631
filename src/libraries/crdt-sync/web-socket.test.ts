import { expect, it } from 'vitest';
import type { LightconeError } from '../../base/core/index.ts';
import { Counter, type CounterChange, Replication } from '../crdt/index.ts';
import { replicateOver, type SocketLike } from './index.ts';

/** One end of a WebSocket; the other one is `peer`. */
class End extends EventTarget implements SocketLike {
  binaryType = 'blob';
  readyState = 0;
  peer: End | null = null;
  closed: readonly unknown[] | null = null;

  open(): void {
    this.readyState = 1;
    this.dispatchEvent(new Event('open'));
  }
  send(data: Uint8Array | string): void {
    const event = new MessageEvent('message', { data: typeof data === 'string' ? data : data.slice().buffer });
    queueMicrotask(() => this.peer?.dispatchEvent(event));
  }
  close(...reason: readonly unknown[]): void {
    this.closed = reason;
    for (const end of [this, this.peer]) {
      if (end !== null) end.readyState = 3;
      end?.dispatchEvent(new Event('close'));
    }
  }
}

const delivered = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('two stores come together over sockets that open late, close and open again; what is refused closes them', async () => {
  const [a, b] = [new Counter('a'), new Counter('b')];
  const [near, far] = [new Replication<CounterChange>(a, { name: 'a' }), new Replication<CounterChange>(b, { name: 'b' })];
  const refused: LightconeError[] = [];
  const connect = (): End => {
    const [one, other] = [new End(), new End()];
    [one.peer, other.peer] = [other, one];
    replicateOver(one, near, (error) => refused.push(error));
    replicateOver(other, far);
    one.readyState = 1;
    other.open();
    one.open();
    return one;
  };
  near.publish(a.add(2));
  const first = connect();
  far.publish(b.add(3));
  await delivered();
  expect([a.value, b.value]).toEqual([5, 5]);
  first.close();
  near.publish(a.add(1));
  const second = connect();
  await delivered();
  expect(b.value).toBe(6);
  second.peer?.send('hello');
  await delivered();
  expect(refused.map(({ code }) => code)).toEqual(['LC_CODEC']);
  expect(second.closed).toEqual([1007, 'LC_CODEC']);
  near.publish(a.add(1));
  await delivered();
  expect([a.value, b.value]).toEqual([7, 6]);
});

it.each([
  [1007, 'LC_VALUE', ['LC_VALUE']],
  [4007, 'LC_CODEC', ['LC_CODEC']],
  [1007, 'LC_DISK_FULL', ['LC_ENVIRONMENT']],
  [1007, 'LC_CLOSED', []],
  [1000, 'LC_CLOCK', []],
])('a peer that closes with %i and %s is reported as %j', (code, reason, expected) => {
  const socket = new End();
  const codes: string[] = [];
  replicateOver(socket, new Replication<CounterChange>(new Counter('a'), { name: 'a' }), (error) => codes.push(error.code));
  socket.dispatchEvent(Object.assign(new Event('close'), { code, reason }));
  expect(codes).toEqual(expected);
});

import { connect, createServer, type Socket } from 'node:net';
import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { AddWinsSet, Cart, type Link, Replication } from './index.ts';

interface Device {
  readonly cart: Cart;
  readonly replication: Replication<ReturnType<Cart['state']>>;
}
const device = (name: string, keep?: number): Device => {
  const cart = new Cart(name, { deletion: 'wins' });
  return { cart, replication: new Replication(cart, { name: `${name}, first start`, ...(keep === undefined ? {} : { keep }) }) };
};

/** Messages wait until `deliver`; what is under way when the channel ends is lost. */
function channel(a: Device, b: Device) {
  const waiting: (() => void)[] = [];
  const links: Link[] = [];
  let open = true;
  /** By a, and by b. */
  const sent = [0, 0];
  const send = (to: number) => (bytes: Uint8Array) => {
    sent[1 - to] = (sent[1 - to] as number) + 1;
    waiting.push(() => links[to]?.receive(bytes));
  };
  links.push(a.replication.connect(send(1)), b.replication.connect(send(0)));
  return {
    sent,
    deliver(most = Number.POSITIVE_INFINITY) {
      for (let i = 0; i < most && waiting.length > 0 && open; i++) waiting.shift()?.();
    },
    end() {
      open = false;
      for (const link of links) link.close();
    },
  };
}

it.each([1000, 3])('three devices come together however their channels break, with %i changes kept', (keep) => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const devices = ['phone', 'laptop', 'tablet'].map((name) => device(name, keep));
    const two = () => random.shuffle([...devices]).slice(0, 2) as [Device, Device];
    for (let step = 0; step < 30; step++) {
      const { cart, replication } = random.pick(devices);
      const item = random.pick(['milk', 'beer']);
      replication.publish(random.below(3) === 0 ? cart.remove(item) : cart.add(item));
      if (random.below(3) > 0) continue;
      const open = channel(...two());
      open.deliver(random.below(6));
      open.end();
    }
    const [phone, laptop, tablet] = devices as [Device, Device, Device];
    for (const [a, b] of [
      [phone, laptop],
      [laptop, tablet],
      [phone, laptop],
    ] as const) {
      const open = channel(a, b);
      open.deliver();
      open.end();
    }
    expect(
      [laptop, tablet].map(({ cart }) => [...cart.value].sort()),
      `seed ${seed}`,
    ).toEqual(new Array(2).fill([...phone.cart.value].sort()));
  }
});

it('after a break only what is missing is sent', () => {
  const [a, b] = [device('a'), device('b')];
  for (let i = 0; i < 100; i++) a.replication.publish(a.cart.add(`item ${i}`));
  const first = channel(a, b);
  first.deliver();
  first.end();
  a.replication.publish(a.cart.add('one more'));
  const second = channel(a, b);
  second.deliver();
  // Its name, and the change.
  expect(second.sent[0]).toBe(2);
  expect(b.cart.value).toEqual(a.cart.value);
});

it('what both wrote while they were connected is sent no second time', () => {
  const [a, b] = [device('a'), device('b')];
  const first = channel(a, b);
  first.deliver();
  for (let i = 0; i < 10; i++) {
    a.replication.publish(a.cart.add(`a ${i}`));
    b.replication.publish(b.cart.add(`b ${i}`));
    first.deliver();
  }
  first.end();
  const second = channel(a, b);
  second.deliver();
  expect(second.sent).toEqual([1, 1]);
});

it('a server that has heard of many tells each only what concerns it', () => {
  const server = device('server');
  const lengths = Array.from({ length: 200 }, (_, i) => {
    const client = device(`client ${1000 + i}`);
    const waiting: (() => void)[] = [];
    let bytes = 0;
    const there = server.replication.connect((sent) => {
      bytes += sent.length;
      waiting.push(() => here.receive(sent));
    }, true);
    const here = client.replication.connect((sent) => waiting.push(() => there.receive(sent)));
    client.replication.publish(client.cart.add('milk'));
    client.replication.publish(client.cart.remove('milk'));
    while (waiting.length > 0) waiting.shift()?.();
    here.close();
    there.close();
    const before = bytes;
    // It comes again, and has nothing new.
    const back = server.replication.connect((sent) => {
      bytes += sent.length;
    }, true);
    client.replication.connect((sent) => back.receive(sent)).close();
    back.close();
    return bytes - before;
  });
  expect(Math.max(...lengths)).toBeLessThan(50);
  expect(server.cart.value.size).toBe(0);
});

it('what was loaded before the first change is not forgotten', () => {
  const before = new Cart('a', { deletion: 'wins' });
  before.add('milk');
  const [a, b] = [device('a'), device('b')];
  a.cart.merge(before.state());
  a.replication.publish(a.cart.add('bread'));
  const open = channel(a, b);
  open.deliver();
  expect(b.cart.value).toEqual(
    new Map([
      ['milk', 1],
      ['bread', 1],
    ]),
  );
});

it('over TCP', async () => {
  const [here, there] = [new AddWinsSet<string>('here'), new AddWinsSet<string>('there')];
  let arrive = (): void => {};
  const arrived = new Promise<void>((resolve) => {
    arrive = resolve;
  });
  const [near, far] = [new Replication(here, { name: '1' }), new Replication(there, { name: '2', onChange: () => arrive() })];
  near.publish(here.add('before'));
  /** A length of four bytes before each message. */
  const attach = (socket: Socket, replication: typeof near): void => {
    let rest = Buffer.alloc(0);
    const link = replication.connect((bytes) => {
      const length = Buffer.alloc(4);
      length.writeUInt32BE(bytes.length);
      socket.write(Buffer.concat([length, bytes]));
    });
    socket.on('data', (data) => {
      rest = Buffer.concat([rest, data]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readUInt32BE()) {
        const end = 4 + rest.readUInt32BE();
        link.receive(rest.subarray(4, end));
        rest = rest.subarray(end);
      }
    });
  };
  const server = createServer((socket) => attach(socket, far));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const socket = connect((server.address() as { port: number }).port, '127.0.0.1');
  attach(socket, near);
  await arrived;
  socket.end();
  server.close();
  expect(there.value).toEqual(new Set(['before']));
});

it('who has not said its name is refused', () => {
  const link = device('a').replication.connect(() => {});
  expect(() => link.receive(Uint8Array.of(1, 0, 1, 0, 0))).toThrow('a store has to say its name first');
  expect(() => link.receive(Uint8Array.of(0))).toThrow('the bytes end early');
});

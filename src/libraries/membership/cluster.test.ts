import { createSocket } from 'node:dgram';
import { connect } from 'node:net';
import { afterEach, describe, expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import type { SwimMessage } from '../../protocols/gossip/index.ts';
import { nodeAt, parseAddress, reaches } from './address.ts';
import { type GroupMessage, groupMessages } from './group-message.ts';
import { type GroupMember, type JoinOptions, Membership } from './index.ts';
import { PacketForm, type Refusal } from './packet.ts';

const running: Membership[] = [];
afterEach(async () => {
  await Promise.all(running.splice(0).map((member) => member.close()));
});

/** Faster than the defaults, and still slow enough for a busy machine. */
const times = { periodUs: 200_000, gossipUs: 10_000 };

async function join(options: JoinOptions = {}): Promise<Membership> {
  const member = await Membership.join({ times, ...options });
  running.push(member);
  return member;
}

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((done) => setTimeout(done, 10));
};

const listed = (member: Membership): string[] => member.members.map(({ address }) => address).sort();

describe('a group of processes', () => {
  it('knows its members, what they say, and who has left or died', async () => {
    const changes: GroupMember[] = [];
    const first = await join({ onChange: (member) => changes.push(member) });
    const others = await Promise.all(['a', 'b', 'c'].map((service) => join({ seeds: [first.address], tags: { service } })));
    const all = [first, ...others];
    await until(() => all.every((member) => member.members.length === 4));
    expect(new Set(all.map((member) => listed(member).join()))).toEqual(
      new Set([
        all
          .map(({ address }) => address)
          .sort()
          .join(),
      ]),
    );

    const [a, b, c] = others as [Membership, Membership, Membership];
    a.setTags({ service: 'a', healthy: false });
    await until(() => first.members.some(({ tags }) => (tags as { healthy?: boolean } | null)?.healthy === false));

    await b.leave();
    await until(() => [first, a, c].every((member) => member.members.length === 3));
    expect(changes.filter(({ address }) => address === b.address).at(-1)?.status).toBe('left');

    await c.close();
    await until(() => [first, a].every((member) => member.members.length === 2));
    const statuses = changes.filter(({ address }) => address === c.address).map(({ status }) => status);
    // On a busy machine a living member may be suspected, and refutes that.
    expect(statuses.join(' ')).toMatch(/^alive (suspect alive )*suspect dead$/);
  });

  it('hears nobody of another group or with another key', async () => {
    const first = await join({ key: 'right' });
    const stranger = await join({ seeds: [first.address], key: 'wrong' });
    const guest = await join({ seeds: [first.address], key: 'right', group: 'other' });
    await until(() => (first.refused.get('wrong key') ?? 0) > 0 && (first.refused.get('another group') ?? 0) > 0);
    expect([first, stranger, guest].map(({ members }) => members.length)).toEqual([1, 1, 1]);
  });
});

it('garbage is dropped and counted, whatever it looks like', async () => {
  const [first, second] = [await join(), await join()];
  const [host = '', port = ''] = first.address.split(':');
  const socket = createSocket('udp4');
  const send = (packet: Uint8Array): Promise<void> => new Promise((done) => socket.send(packet, Number(port), host, () => done()));
  const random = new Random(7, 'packets');
  const before = listed(first);
  const known = Buffer.from([0x4c, 0x47, 2]);
  for (let i = 0; i < 300; i++) {
    const bytes = Buffer.from(Array.from({ length: random.below(200) }, () => random.below(256)));
    await send(i % 3 === 0 ? Buffer.concat([known, bytes]) : bytes);
  }
  /** The network may lose each of them. */
  const refusedAs = async (why: Refusal, say: () => Promise<void>): Promise<void> => {
    while (!first.refused.has(why)) {
      await say();
      await new Promise((done) => setTimeout(done, 20));
    }
  };
  await refusedAs('garbage', () => send(known));
  await refusedAs('too long', () => send(Buffer.alloc(65_000, 1)));
  await refusedAs('another version', () => send(Buffer.concat([known.subarray(0, 2), Buffer.alloc(30, 9)])));
  const garbage = first.refused.get('garbage') ?? 0;
  const connection = connect(Number(port), host, () => connection.end('GET / HTTP/1.1\r\n\r\n'));
  connection.on('error', () => undefined);
  await until(() => (first.refused.get('garbage') ?? 0) > garbage);
  socket.close();
  expect(listed(first)).toEqual(before);
  const third = await join({ seeds: [first.address] });
  await until(() => first.members.length === 2 && third.members.length === 2);
  expect(second.members.length).toBe(1);
});

it('an address that is none is refused in one sentence', async () => {
  await expect(Membership.join({ seeds: ['nowhere'] })).rejects.toThrow('"nowhere" is not an address: write HOST:PORT');
  await expect(Membership.join({ host: '10.0.0.1' })).rejects.toThrow('members beyond this machine share a key');
  await expect(Membership.join({ seed: ['127.0.0.1:1'] } as never)).rejects.toThrow('"seed" would be ignored: name it "seeds"');
  await expect(Membership.join({ key: '' })).rejects.toThrow('the key is empty');
  await expect(Membership.join({ tags: 'x'.repeat(3000) })).rejects.toThrow('keep them within 2000');
});

it.each([
  ['127.0.0.1', '127.0.0.2', true],
  ['127.0.0.1', '192.0.2.1', false],
  ['192.0.2.2', '192.0.2.1', true],
  ['192.0.2.2', '0.0.0.0', false],
  ['192.0.2.2', '224.0.0.1', false],
])('a member at %s may send to %s: %s', (own, other, may) => {
  expect(reaches(nodeAt({ host: own, port: 1 }), nodeAt({ host: other, port: 1 }))).toBe(may);
});

describe('packets of the right group', () => {
  /** A member, and a socket that sends it one packet and waits until that is refused. */
  async function refusing(key: string | null) {
    const member = await join(key === null ? {} : { key });
    const map = member.map('settings');
    const { host, port } = await parseAddress(member.address);
    const socket = createSocket('udp4').unref();
    await new Promise<void>((done) => socket.bind(0, host, done));
    const count = () => [...member.refused.values()].reduce((sum, n) => sum + n, 0);
    const send = async (packet: Buffer) => {
      const before = count();
      socket.send(packet, port, host);
      while (count() === before) await new Promise(setImmediate);
    };
    const id = nodeAt({ host, port: socket.address().port });
    return { member, map, socket, send, id, form: new PacketForm(groupMessages, 'lightcone', key) };
  }
  const news = (id: number, incarnation = 1) => ({ member: { id, incarnation, status: 'alive' as const, tags: null }, by: 0 });

  it('are dropped whole for an incarnation from the future or an address that is none', async () => {
    const { member, socket, send, id, form } = await refusing(null);
    const say = (from: number, message: SwimMessage) => send(form.write(from, { type: 'member', message }));
    const noPort = nodeAt({ host: '127.0.0.1', port: 0 });
    await say(id, { type: 'news', news: [news(id), news(id, Number.MAX_SAFE_INTEGER)] });
    await say(id, { type: 'state', members: [news(id, Date.now() + 7_200_000).member], answer: true, news: [] });
    await say(noPort, { type: 'ping', number: 1, news: [] });
    await say(id, { type: 'ask', number: 1, target: noPort, news: [] });
    await say(id, { type: 'news', news: [news(id), news(noPort)] });
    socket.close();
    expect(Object.fromEntries(member.refused)).toEqual({ 'from the future': 2, 'address out of reach': 3 });
    expect(listed(member)).toEqual([member.address]);
  });

  it.each([null, 'secret'])('change nothing when they are damaged (key %s, seed 7)', async (key) => {
    const { member, map, socket, send, id, form } = await refusing(key);
    const random = new Random(7, 'damage');
    const messages: GroupMessage[] = [
      { type: 'member', message: { type: 'ping', number: 1, news: [news(id)] } },
      { type: 'member', message: { type: 'state', members: [news(id).member], answer: true, news: [] } },
      { type: 'map', name: 'settings', message: { type: 'rumour', entries: [{ key: 'a', state: { ms: 1, by: 1, value: 'b' } }] } },
    ];
    for (let i = 0; i < 900; i++) {
      const whole = form.write(id, messages[i % 3] as GroupMessage);
      const at = random.below(whole.length);
      const changed = Buffer.from(whole).fill((whole[at] as number) ^ random.between(1, 255), at, at + 1);
      const damaged = [changed, whole.subarray(0, at), Buffer.concat([whole, whole.subarray(at)])][random.below(3)] as Buffer;
      expect(typeof form.read(damaged)).toBe('string');
      await send(damaged);
    }
    expect([listed(member), map.keys]).toEqual([[member.address], []]);
    socket.close();
  });
});

it('a change that a member makes just before it leaves reaches the others', async () => {
  const first = await join();
  const second = await join({ seeds: [first.address] });
  const [kept, map] = [first.map('m'), second.map('m')];
  await map.set('ready', true);
  await until(() => kept.get('ready') === true);
  const value = { words: ['last'] };
  await map.set('a', value);
  value.words.push('not set');
  await second.leave();
  await until(() => kept.get('a') !== null);
  expect(kept.get('a')).toEqual({ words: ['last'] });
});

it('values that other members would not get as they are, are refused', async () => {
  const member = await join();
  const map = member.map('m');
  await expect(map.set('a', { at: new Date() } as never)).rejects.toThrow('value.at is a Date');
  await expect(map.set(1 as never, 1)).rejects.toThrow('a key is a text, not 1');
  expect(() => member.setTags({ names: [undefined] } as never)).toThrow('member.tags.names[0] is undefined');
  expect([map.keys, member.tags]).toEqual([[], null]);
});

it('a member goes on after a connection was reset in the middle of a message', async () => {
  const first = await join();
  const socket = connect(await parseAddress(first.address));
  await new Promise((done) => socket.write('half a message', done));
  socket.resetAndDestroy();
  const second = await join({ seeds: [first.address], tags: 'x'.repeat(1900) });
  await until(() => first.members.length === 2);
  expect(listed(first)).toContain(second.address);
});

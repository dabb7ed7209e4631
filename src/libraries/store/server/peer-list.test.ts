import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { findSelf, listenHostOf, listenHostWithoutPeers, type Machine, parsePeers } from './peer-list.ts';

const machine = (name: string, dns: { [name: string]: string } = {}): Machine => ({
  name,
  addresses: ['127.0.0.1', '10.0.0.2'],
  resolve: async (host) => dns[host]?.split(' ') ?? [],
});
const peers = (list: string) => parsePeers(list.split(','), 2379, true);

it('a list of peers means the same in any order and spelling', () => {
  const random = new Random(1, 'peers');
  const spellings = [
    ['a.test', 'A.test:2379', 'https://a.test/', ' a.test'],
    ['::1', '[::1]', '[0::1]:2379'],
    ['10.0.0.1:80', 'https://10.0.0.1:80'],
  ];
  for (let round = 0; round < 50; round++)
    expect(peers(random.shuffle(spellings.map((each) => random.pick(each))).join())).toEqual([
      { host: '10.0.0.1', port: 80 },
      { host: '::1', port: 2379 },
      { host: 'a.test', port: 2379 },
    ]);
});

it.each([
  ['a,,b', 'the peer "" is invalid'],
  ['a:0', 'with a port from 1 to 65534'],
  ['https://me:secret@a', 'the peer "https://a" is invalid'],
  ['http://a', 'has no TLS'],
  ['a,a:2380', 'a:2379 and a:2380 overlap'],
  ['a,b,c,d,e,f,g,h,i,j', '10 peers are too many'],
])('the peers %s are refused', (list, message) => {
  expect(() => peers(list)).toThrow(message);
});

it('a machine finds itself by a name that does not resolve, even if DNS gives its address to another', async () => {
  const list = peers('store-0.store,store-1.store,store-2.store');
  const pod = machine('store-1', { 'store-0.store': '10.0.0.2' });
  const self = await findSelf(list, {}, pod);
  expect([self.host, await listenHostOf(self.host, [], pod)]).toEqual(['store-1.store', '0.0.0.0']);
});

it('a machine finds itself by its address, or by the host and port that it is given', async () => {
  expect((await findSelf(peers('10.0.0.1,10.0.0.2'), {}, machine('x'))).host).toBe('10.0.0.2');
  expect((await findSelf(peers('a,b'), {}, machine('x', { a: '10.0.0.1', b: '10.0.0.2' }))).host).toBe('b');
  expect((await findSelf(peers('a,b'), { host: 'B' }, machine('a'))).host).toBe('b');
  const local = peers('127.0.0.1:2379,127.0.0.1:2381');
  expect((await findSelf(local, { port: 2381 }, machine('x'))).port).toBe(2381);
  await expect(findSelf(local, {}, machine('x'))).rejects.toThrow('could be any of 127.0.0.1:2379, 127.0.0.1:2381');
  await expect(findSelf(peers('a,b'), {}, machine('x'))).rejects.toThrow('this machine (x) is none of the peers');
});

it.each([
  ['a', '127.0.0.1 ::1', ['b'], '0.0.0.0'],
  ['a', '127.0.1.1', [], '0.0.0.0'],
  ['alias', '127.0.0.1 ::1', ['b'], '0.0.0.0'],
  ['alias', '127.0.0.1', ['unknown'], '0.0.0.0'],
  ['alias', '127.0.0.2', ['localhost', '127.0.0.3'], 'alias'],
  ['localhost', '127.0.0.1', [], 'localhost'],
])('on the machine a, the member %s at %s with the peers %j listens on %s', async (host, addresses, others, expected) => {
  const own = machine('a', { b: '10.0.0.3', localhost: '127.0.0.1', [host]: addresses });
  expect([await listenHostOf(host, others, own), await listenHostWithoutPeers(host, others, own)]).toEqual([expected, expected]);
});

it('without a list of peers, a member listens only at a name that leads to the network', async () => {
  expect(await listenHostWithoutPeers('a', ['b'], machine('a', { a: '10.0.0.2' }))).toBe('a');
});

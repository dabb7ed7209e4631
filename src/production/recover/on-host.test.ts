import { expect, it } from 'vitest';
import { loopbackObstacles } from './on-host.ts';

it.for([
  ['on another machine', '192.0.2.1:6379', '192.0.2.1:6379', '127.0.0.1:6379', '127.0.0.1', 1],
  ['on another machine, with a winner named localhost', 'db1:6379', '192.0.2.1:6379', 'localhost:6379', 'localhost', 1],
  ['on another machine, with IPv6', '[2001:db8::1]:6379', '[2001:db8::1]:6379', '[::1]:6379', '::1', 1],
  ['in a container', '127.0.0.1:6379', '192.0.2.1:6379', '127.0.0.1:6380', '127.0.0.1', 1],
  ['behind a tunnel', '127.0.0.1:7001', '127.0.0.1:6379', '127.0.0.1:7002', '127.0.0.1', 1],
  ['behind a proxy on its own machine', '192.0.2.1:6379', '127.0.0.1:6379', '127.0.0.1:6379', '127.0.0.1', 1],
  ['on this machine', 'localhost:6379', '127.0.0.1:6379', '127.0.0.1:6380', '127.0.0.1', 0],
  ["on the winner's machine, whose Sentinel uses loopback", '192.0.2.1:6379', '192.0.2.1:6379', '192.0.2.1:6380', '127.0.0.1', 0],
  ['with a winner on another machine', '192.0.2.1:6379', '192.0.2.1:6379', '192.0.2.2:6379', '192.0.2.2', 0],
] as const)("the winner's address is judged for a loser %s", ([, loser, seen, winner, address, count]) => {
  expect(loopbackObstacles(loser, seen, winner, address)).toHaveLength(count);
});

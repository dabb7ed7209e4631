/** `lightcone up` as a service manager runs it: with the same command at every start, whatever has happened to the folder. */
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { connectStore } from '../../src/libraries/store/client/index.ts';
import { begin, lightcone, ownFolder } from '../support/command-line.ts';
import { portRange } from '../support/port-range.ts';

const PATIENT = { timeout: 90_000, interval: 50 };
const SLOW = { timeout: 240_000 };
const folder = ownFolder('restarts');

function up(line: string) {
  const command = begin(folder, ['up', '--json', '--election-timeout-ms', '500', ...line.split(' ')]);
  const stop = (signal: NodeJS.Signals = 'SIGTERM') => {
    command.child.kill(signal);
    return command.ended;
  };
  onTestFinished(async () => void (await stop()));
  const says = (text: string) => expect.poll(command.said, PATIENT).toContain(text);
  return { ...command, stop, says, isUp: () => says('"kind":"up"') };
}

function client(port: number, host = '127.0.0.1') {
  const store = connectStore({ endpoints: [`http://${host}:${port}`], timeoutMs: 60_000 });
  onTestFinished(() => store.close());
  return store;
}

const wipe = (name: string): void => rmSync(`${folder}/${name}`, { recursive: true });

it('with --peers, three machines found a store only together, and one with an empty disk replaces itself', SLOW, async () => {
  const ports = [await portRange(2), await portRange(2), await portRange(2)].sort((a, b) => a - b) as [number, number, number];
  const start = (at: number) => up(`--dir peer${at} --port ${ports[at]} --peers ${ports.map((port) => `127.0.0.1:${port}`)}`);
  const [first, second] = [start(0), start(1)];
  await first.says('a new store begins only when every peer has answered that it is empty');
  await Promise.all([first, second, start(2)].map((machine) => machine.isUp()));
  await client(ports[1]).put('setting', 'real');
  const held = await client(ports[1]).lock('job', { ttlMs: 600_000 });

  await first.stop();
  wipe('peer0');
  const again = start(0);
  await again.isUp();
  expect(again.said()).toMatch(/removed member 1,.*\n.*as member 4/);
  expect([(await client(ports[0]).get('setting')).value, await client(ports[0]).tryLock('job')]).toEqual(['real', null]);
  await held.release();
});

it('a first member with an empty disk and its usual command rejoins the members that had joined it', SLOW, async () => {
  const [a, b, c] = [await portRange(2), await portRange(2), await portRange(2)];
  const startFirst = () => up(`--dir a --nodes 1 --port ${a}`);
  const startOthers = () => [b, c].map((port) => up(`--dir joined${port} --port ${port} --join http://127.0.0.1:${a}`));
  let first = startFirst();
  await first.isUp();
  const others = startOthers();
  await Promise.all(others.map((machine) => machine.isUp()));
  await client(b).put('setting', 'real');

  // While the others are down, nothing tells it of them. They start although a second store answers at their --join.
  await Promise.all([first, ...others].map((machine) => machine.stop()));
  wipe('a');
  first = startFirst();
  await first.isUp();
  await Promise.all(startOthers().map((machine) => machine.isUp()));
  await expect.poll(first.said, PATIENT).toMatch(/as member 4[\s\S]*"kind":"ready"/);
  expect((await client(a).get('setting')).value).toBe('real');
  expect(readdirSync(`${folder}/a`).filter((name) => name.startsWith('n1.old-'))).toHaveLength(1);

  await first.stop();
  wipe('a');
  first = startFirst();
  await first.isUp();
  expect(first.said()).toContain('as member 5');
  expect((await client(a).get('setting')).value).toBe('real');
});

it('an offline backup is restored once, however often the command is repeated, and the store moves to another address', SLOW, async () => {
  cpSync(`${import.meta.dirname}/../released/store-1/folder`, `${folder}/released`, { recursive: true });
  const backup = await lightcone(folder, 'config backup offline.backup --dir released --json'.split(' '));
  expect(JSON.parse(backup.out)).toMatchObject({ revision: 7, dir: 'released/n1', clusterId: expect.stringMatching(/^[\da-f]+$/) });
  const port = await portRange(2);
  const command = `--dir restored --nodes 1 --port ${port} --restore offline.backup --keep-revisions 1000`;
  const first = up(command);
  await first.says('grants no lock for up to 60 s');
  const store = client(port);
  await store.put('app/colour', 'after the restore');
  const waiting = store.lock('job');
  await first.stop();

  const second = up(`${command} --restore-wait-s 0`);
  expect((await waiting).token).toBeGreaterThan(1e14);
  expect(second.said()).toContain('is not restored again');
  await store.close();
  await second.stop();

  await up(`${command} --host localhost`).isUp();
  const moved = client(port, 'localhost');
  const values = [await moved.get('app/colour'), await moved.get('app/colour', { revision: 2 })].map(({ value }) => value);
  expect(values).toEqual(['after the restore', 'red']);
  const list = await fetch(`http://localhost:${port}/v3/cluster/member/list`, { method: 'POST', body: '{}' });
  expect(await list.json()).toMatchObject({ members: [{ peerURLs: [`http://localhost:${port + 1}`] }] });
});

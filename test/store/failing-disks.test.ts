/** Starts and offline backups on a real tmpfs that is full or read-only, and from folders that have lost a file. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { afterEach, expect, it, type TestContext, vi } from 'vitest';
import { MemberFolder } from '../../src/libraries/store/member/index.ts';
import { methods } from '../../src/libraries/store/messages/index.ts';
import { backUpFolder, startStore } from '../../src/libraries/store/server/index.ts';
import { RawClient } from '../../src/libraries/store/server/testing.ts';
import { Scope } from '../store-client/servers.ts';

const MIB = 1024 ** 2;
const DISK_BYTES = 4 * MIB;
const scope = new Scope();
afterEach(() => scope.end());

async function putAndStop(dir: string, value: string): Promise<number> {
  const server = await startStore({ dir });
  const store = scope.client(server.endpoints);
  try {
    return (await store.put('key', value)).revision;
  } finally {
    await store.close();
    await server.close();
  }
}

function mountDisk(skip: TestContext['skip']): string {
  const dir = scope.folder();
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_BYTES}`, 'tmpfs', dir]).status !== 0) skip('this user cannot mount a tmpfs');
  scope.defer(() => execFileSync('umount', ['--lazy', dir]));
  return dir;
}

const fill = (dir: string): void => expect(() => writeFileSync(`${dir}/other`, Buffer.alloc(DISK_BYTES))).toThrow('ENOSPC');

it('a store whose disk filled up while it was stopped starts with a part of its reserve', async ({ skip }) => {
  const dir = mountDisk(skip);
  await putAndStop(dir, 'kept');
  writeFileSync(`${dir}/n1/reserve`, Buffer.alloc(MIB));
  fill(dir);
  const server = await startStore({ dir });
  scope.defer(() => server.close());
  expect((await scope.client(server.endpoints).get('key')).value).toBe('kept');
  expect(statSync(`${dir}/n1/reserve`).size).toBeGreaterThan(MIB / 2);
});

it('a member with a full disk of its own takes the room for its lock from its reserve', async ({ skip }) => {
  const dir = mountDisk(skip);
  writeFileSync(`${dir}/reserve`, Buffer.alloc(MIB));
  fill(dir);
  const folder = await MemberFolder.take(dir);
  scope.defer(() => folder.release());
  expect(folder.isHeld).toBe(true);
});

it('a store without a reserve asks for space, not for another folder', async ({ skip }) => {
  const dir = mountDisk(skip);
  await putAndStop(dir, 'kept');
  fill(dir);
  await expect(startStore({ dir })).rejects.toMatchObject({ code: 'LC_DISK_FULL', message: `the disk of ${dir} is full: free some space` });
});

it('a read-only disk with the locks of a crashed store gives a backup, and a start names the cause', async ({ skip }) => {
  const dir = mountDisk(skip);
  const revision = await putAndStop(dir, 'kept');
  for (const lock of ['members.json.lock', 'n1/member.lock']) writeFileSync(`${dir}/${lock}`, '');
  execFileSync('mount', ['-o', 'remount,bind,ro', dir]);
  expect(await backUpFolder(dir, () => {})).toMatchObject({ revision });
  await expect(startStore({ dir })).rejects.toThrow('(EROFS): check the path, the disk and the permissions');
});

it('an offline backup takes the newest log, also if its member.json is lost', async () => {
  const [dir, both] = [scope.folder(), scope.folder()];
  await putAndStop(dir, 'old');
  cpSync(`${dir}/n1`, `${both}/n1`, { recursive: true });
  const revision = await putAndStop(dir, 'new');
  cpSync(`${dir}/n1`, `${both}/n2`, { recursive: true });
  rmSync(`${both}/n2/member.json`);
  mkdirSync(`${both}/log`);
  for (const named of [both, `${both}/n2`]) expect(await backUpFolder(named, () => {})).toMatchObject({ dir: `${both}/n2`, revision });
});

it.for(['log', 'snapshots'])('an offline backup leaves out a member that has lost its %s, and warns', async (lost) => {
  const dir = scope.folder();
  const revision = await putAndStop(dir, 'kept');
  cpSync(`${dir}/n1`, `${dir}/n2`, { recursive: true });
  rmSync(`${dir}/n1/${lost}`, { recursive: true });
  const warnings: string[] = [];
  expect(await backUpFolder(dir, (line) => warnings.push(line))).toMatchObject({ dir: `${dir}/n2`, revision });
  expect(warnings).toEqual([expect.stringContaining(`left out: ${dir}/n1/${lost}`)]);
});

it('an offline backup names its store, and does not compare the terms of two stores', async () => {
  const [dir, stale] = [scope.folder(), scope.folder()];
  for (const value of ['old', 'old, in a higher term']) await putAndStop(stale, value);
  await putAndStop(dir, 'new');
  const { clusterId } = await backUpFolder(dir, () => {});
  cpSync(`${stale}/n1`, `${dir}/n2`, { recursive: true });
  await expect(backUpFolder(dir, () => {})).rejects.toThrow(
    `holds members of different stores (${dir}/n1: store ${clusterId}, revision 2;`,
  );
  expect(clusterId).toMatch(/^[\da-f]+$/);
});

it('a start keeps a snapshot that is all that is left of a member', async () => {
  const dir = scope.folder();
  await putAndStop(dir, 'kept');
  const server = await startStore({ dir });
  await new RawClient(server.endpoints[0] as string).tryJson(methods.defragment, {});
  await server.close();
  const snapshots = readdirSync(`${dir}/n1/snapshots`);
  for (const lost of ['members.json', 'n1/member.json', 'n1/log']) rmSync(`${dir}/${lost}`, { recursive: true });
  const outcome = await putAndStop(dir, 'new').catch((error: Error) => error.message);
  expect(readdirSync(`${dir}/n1/snapshots`)).toEqual(snapshots);
  expect(outcome).toContain('member.json is missing; keep this folder');
});

it('a member whose lock file cannot be read stops with the cause, and its process goes on', async () => {
  const dir = scope.folder();
  const server = await startStore({ dir });
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  scope.defer(() => warn.mockRestore());
  // A link to itself makes each access fail, as on a broken disk.
  for (const lock of [`${dir}/members.json.lock`, `${dir}/n1/member.lock`]) {
    symlinkSync(lock, `${lock}.new`);
    renameSync(`${lock}.new`, lock);
  }
  void new RawClient(server.endpoints[0] as string).tryJson(methods.range, { key: 'key' }).catch(() => {});
  await expect.poll(() => warn.mock.calls.join(), { timeout: 10_000 }).toContain(`ELOOP on ${dir}/n1/member.lock: check the disk`);
  await server.close();
});

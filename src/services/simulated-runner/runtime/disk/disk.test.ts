import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { Random } from '../../../../base/core/index.ts';
import type { Fault, FaultKind } from '../../../../verdicts/scenario/index.ts';
import { simulatedProgram } from '../../run/simulation.ts';
import { drawProgramPlan } from '../../run/subject.ts';
import { clients, createFolder, folder, run } from '../../testing.ts';
import { Life } from '../process/life.ts';
import { Disk } from './disk.ts';
import { Files } from './files.ts';

afterAll(createFolder());

const place = mkdtempSync(join(tmpdir(), 'lightcone-disk-'));
afterAll(() => {
  rmSync(place, { recursive: true, force: true });
});

/** Keeps each value in a file of its own; `save` writes `body` to `file`. */
const keeper = (save: string): string => `
import { createServer } from 'node:http';
import { open, readFile, rename, writeFile } from 'node:fs/promises';
const folder = process.env.DATA_DIR;
async function sync(path) {
  const file = await open(path);
  await file.sync();
  await file.close();
}
createServer(async (request, response) => {
  let body = '';
  for await (const piece of request) body += piece;
  const file = folder + request.url;
  try {
    if (request.method === 'PUT') { ${save} }
    response.end(await readFile(file, 'utf8').catch(() => ''));
  } catch (error) {
    response.writeHead(507).end(error.code);
  }
}).listen(Number(process.env.PORT));
`;

const careless = 'await writeFile(file, body);';
const careful = "await writeFile(file + '.new', body, { flush: true }); await rename(file + '.new', file); await sync(folder);";

describe('what a process wrote', () => {
  const atMs = 2500;
  const kill: Fault = { fault: 'kill', node: 'n1', atMs, forMs: 100 };
  const cut: Fault = { ...kill, fault: 'power-loss' };
  const slow: Fault = { fault: 'slow-disk', node: 'n1', syncMs: 1000, atMs: 1000, forMs: 2000 };
  it.each([
    ['is still there after a kill', careless, [kill], null],
    ['is gone with the power', careless, [cut], /n1 read \d=null/],
    ['survives a power cut after an fsync', 'await writeFile(file, body, { flush: true });', [cut], null],
    ['survives a power cut by an fsync of its folder, if it was renamed', careful, [cut], null],
    ['has its old name again without that', careful.replace('await sync(folder);', ''), [cut], /n1 read \d=/],
    ['is gone where nobody waited for the fsync', 'await writeFile(file, body); sync(file);', [slow, cut], /n1 read \d=/],
    ['is gone with the disk', careful, [{ ...kill, fault: 'disk-loss' }], /n1 read \d=null/],
  ] as const)('%s', async (_, save, faults, found) => {
    const { violation } = await run('keeper.mjs', keeper(save), { change: { faults } });
    if (found === null) expect(violation).toBeNull();
    else expect(violation?.message).toMatch(found);
  });

  it('has no room on a full disk', async () => {
    const full: Fault = { fault: 'disk-full', node: 'n1', atMs: 1000, forMs: 1000 };
    const { violation, acknowledged, invoked } = await run('keeper.mjs', keeper(careful), { change: { faults: [full] } });
    expect(violation).toBeNull();
    expect(acknowledged).toBeLessThan(invoked - 5);
    expect(acknowledged).toBeGreaterThan(invoked / 2);
  });
});

it('a seed cuts the power of one node, of most or of all, if it may', () => {
  writeFileSync(new URL('calm.mjs', folder), '');
  const { subject } = simulatedProgram({ ...clients, entry: 'calm.mjs' }, 'calm.mjs', folder);
  const drawn = (faults: readonly FaultKind[]): Set<string> => {
    const all = Array.from({ length: 40 }, (_, seed) => drawProgramPlan(subject, seed, 3, faults).faults);
    return new Set(all.flat().map((fault) => `${fault.fault} ${'node' in fault ? fault.node : ''}`));
  };
  const anybody = ['n1', 'n2', 'n3'];
  const cuts = [...anybody, 'majority', 'all'].map((node) => `power-loss ${node}`);
  const kills = anybody.map((node) => `kill ${node}`);
  expect(drawn(['power-loss'])).toEqual(new Set(cuts));
  expect(drawn(['kill'])).toEqual(new Set(kills));
  expect(drawn(['kill', 'power-loss'])).toEqual(new Set([...kills, ...cuts]));
});

/** All that is in a folder, with its content. */
const contents = (folder: string): Record<string, string> =>
  Object.fromEntries(
    readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => [name, statSync(join(folder, name)).isFile() ? readFileSync(join(folder, name), 'latin1') : 'folder']),
  );

const { O_RDWR, O_CREAT, O_TRUNC, O_APPEND } = (await import('node:fs')).constants;

/** Does something to one of a few files; many things cannot be done, which is as good. */
function change(files: Files, random: Random): void {
  const any = (): string => `/lightcone/data/${random.pick(['', '', 'in/'])}${random.pick(['a', 'b', 'c'])}`;
  const data = 'x'.repeat(random.below(9)) + random.below(1000);
  const write = (flags: number, position: number | null): void => {
    const fd = files.open(any(), flags, 0o644);
    files.writeString(fd, data, position);
    if (random.below(3) === 0) files.ftruncate(fd, random.below(12));
    files.close(fd);
  };
  const changes = [
    () => write(O_RDWR | O_CREAT | O_TRUNC, null),
    () => write(O_RDWR | O_CREAT | O_APPEND, null),
    () => write(O_RDWR, random.below(20)),
    () => files.rename(any(), any()),
    () => files.unlink(any()),
    () => files.copyFile(any(), any(), 0),
    () => files.link(any(), any()),
    () => files.mkdir('/lightcone/data/in', 0o755, false),
    () => files.rename('/lightcone/data/in', '/lightcone/data/out'),
    () => files.rmSync('/lightcone/data/in'),
  ];
  try {
    random.pick(changes)();
  } catch (error) {
    if (!/^E[A-Z]+$/.test((error as NodeJS.ErrnoException).code ?? '')) throw error;
  }
}

it('a power cut takes back exactly what came after the last fsync', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const disk = new Disk(join(place, String(seed)));
    const files = new Files(new Life('n1', {}, seed, 0), disk);
    for (let i = random.below(30); i > 0; i--) change(files, random);
    for (const name of Object.keys(contents(disk.folder))) {
      const fd = files.open(`/${name}`, 0);
      files.fsync(fd);
      files.close(fd);
    }
    const synced = contents(disk.folder);
    for (let i = random.below(30); i > 0; i--) change(files, random);
    disk.losePower();
    expect([seed, contents(disk.folder)]).toEqual([seed, synced]);
  }
});

it('a disk that has only listed a folder of the host does not look for own files there', () => {
  const disk = new Disk(join(place, 'listing'));
  const path = join(place, 'module.js');
  disk.list(place, () => [[], []]);
  // A lookup would find this file, which is written behind the disk's back.
  mkdirSync(disk.folder + place, { recursive: true });
  writeFileSync(disk.folder + path, '');
  expect(disk.find(path)).toBe(path);
  expect([disk.change(path), disk.find(path)]).toEqual([disk.folder + path, disk.folder + path]);
});

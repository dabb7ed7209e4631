import { existsSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createFolder, folder, run, store } from '../../testing.ts';

afterAll(createFolder());

const real = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-files-')));
afterAll(() => {
  rmSync(real, { recursive: true, force: true });
});

/** Works through `node:fs` in `folder`, and says what each function gave. */
const probe = `
import fs from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
const { promises } = fs;
const inWords = (value) => value instanceof fs.Stats
  ? [value.isFile(), value.isDirectory(), value.isFile() ? value.size : 0, value.nlink, (value.mode & 0o777).toString(8)]
  : Buffer.isBuffer(value) ? value.toString() : value;

export async function probe(folder) {
  const said = [];
  const say = async (name, work) => {
    let gave;
    try {
      gave = inWords(await work());
    } catch (error) {
      gave = [error.code, error.syscall, error.errno, error.message];
    }
    said.push(JSON.stringify([name, gave]).replaceAll(folder, '.'));
  };
  const at = (name) => folder + '/' + name;

  await say('writeFileSync', () => fs.writeFileSync(at('a'), 'one'));
  await say('readFileSync', () => fs.readFileSync(at('a'), 'utf8'));
  await say('readFileSync as bytes', () => fs.readFileSync(at('a')));
  await say('appendFileSync', () => fs.appendFileSync(at('a'), Buffer.from(' two')));
  await say('statSync', () => fs.statSync(at('a')));
  await say('statSync of nothing', () => fs.statSync(at('none')));
  await say('statSync without a throw', () => fs.statSync(at('none'), { throwIfNoEntry: false }));
  await say('lstat bigint', async () => String((await promises.lstat(at('a'), { bigint: true })).size));
  await say('stat of nothing', () => promises.stat(at('none')));
  await say('exists', () => [fs.existsSync(at('a')), fs.existsSync(at('none'))]);
  await say('access', () => promises.access(at('a'), fs.constants.R_OK));
  await say('access of nothing', () => promisify(fs.access)(at('none')));
  await say('wx', () => fs.writeFileSync(at('a'), '', { flag: 'wx' }));
  await say('r of nothing', () => fs.openSync(at('none')));
  await say('r+', async () => {
    const file = await promises.open(at('a'), 'r+');
    const first = await file.read(Buffer.alloc(3), 0, 3);
    await file.write('TWO', 4);
    const rest = await file.read({ buffer: Buffer.alloc(9) });
    await file.truncate(6);
    await file.sync();
    await file.datasync();
    const { size } = await file.stat();
    await file.utimes(1, 2);
    const { mtimeMs } = await file.stat();
    await file.close();
    return [first.bytesRead, String(first.buffer), rest.bytesRead, size, mtimeMs, fs.readFileSync(at('a'), 'utf8')];
  });
  await say('positions', () => {
    const fd = fs.openSync(at('b'), 'w+');
    const gave = [fs.writeSync(fd, 'abcdef'), fs.writeSync(fd, 'X', 1), fs.writeSync(fd, 'g'), fs.readSync(fd, Buffer.alloc(4))];
    const buffers = [Buffer.alloc(3), Buffer.alloc(2)];
    gave.push(fs.readvSync(fd, buffers, 1), String(buffers[0]), fs.writevSync(fd, [Buffer.from('h'), Buffer.from('i')]), fs.fstatSync(fd).size);
    fs.closeSync(fd);
    return [...gave, fs.readFileSync(at('b'), 'utf8')];
  });
  await say('a closed file', () => {
    const fd = fs.openSync(at('b'));
    fs.closeSync(fd);
    return fs.readSync(fd, Buffer.alloc(1));
  });
  await say('appends', async () => {
    const file = await promises.open(at('b'), 'a+');
    await file.write('!', 0);
    const text = await file.readFile('utf8');
    await file.close();
    return text;
  });
  await say('mkdir', () => fs.mkdirSync(at('d')));
  await say('mkdir again', () => promises.mkdir(at('d')));
  await say('mkdir recursive', () => promises.mkdir(at('d/e/f'), { recursive: true }));
  await say('mkdir recursive again', () => fs.mkdirSync(at('d/e/f'), { recursive: true }));
  await say('mkdir in nothing', () => fs.mkdirSync(at('none/d')));
  await say('write in nothing', () => promises.writeFile(at('none/a'), ''));
  await say('write to a folder', () => promises.writeFile(at('d'), ''));
  await say('rename', () => promises.rename(at('b'), at('d/b')));
  await say('rename over a file', () => fs.renameSync(at('d/b'), at('a')));
  await say('rename nothing', () => promises.rename(at('none'), at('x')));
  await say('rename a file over a folder', () => fs.renameSync(at('a'), at('d')));
  await say('copyFile', () => promises.copyFile(at('a'), at('d/c')));
  await say('copyFile exclusively', () => fs.copyFileSync(at('a'), at('d/c'), fs.constants.COPYFILE_EXCL));
  await say('link', () => [fs.linkSync(at('a'), at('z')), fs.statSync(at('a')).nlink, fs.readFileSync(at('z'), 'utf8')][1]);
  await say('readdir', () => promises.readdir(folder));
  await say('readdir with types', () => fs.readdirSync(folder, { withFileTypes: true }).map((entry) => [entry.name, entry.isDirectory()]));
  await say('readdir recursive', async () => (await promises.readdir(folder, { recursive: true })).sort());
  await say('readdir recursive with types', () =>
    fs.readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => [entry.parentPath, entry.name, entry.isFile()].join()).sort());
  await say('writeFile with a callback', () => promisify(fs.writeFile)(at('whole'), '6f6e65', 'hex'));
  await say('appendFile with a callback', () => promisify(fs.appendFile)(at('whole'), ' two'));
  await say('writeFile of no data', () => promisify(fs.writeFile)(at('whole'), 7));
  await say('writeFile that must create', () => promisify(fs.writeFile)(at('whole'), '', { flag: 'wx' }));
  await say('appendFile with a promise', () => promises.appendFile(at('whole'), ' three'));
  await say('readFile with a callback', () => promisify(fs.readFile)(at('whole')));
  await say('readFile with a promise', () => promises.readFile(at('whole'), 'utf8'));
  await say('readFile of nothing with a callback', () => promisify(fs.readFile)(at('none'), 'utf8'));
  await say('unlink of the whole file', () => fs.unlinkSync(at('whole')));
  await say('readdir of nothing', () => promises.readdir(at('none')));
  await say('readdir of a file', () => fs.readdirSync(at('a')));
  await say('opendir', async () => {
    const names = [];
    for await (const entry of await promises.opendir(folder)) names.push(entry.name);
    return names.sort();
  });
  await say('rmdir', () => fs.rmdirSync(at('d/e/f')));
  await say('rmdir of a full folder', () => promises.rmdir(at('d')));
  await say('unlink', () => promises.unlink(at('z')));
  await say('unlink nothing', () => promises.unlink(at('z')));
  await say('unlink a folder', () => fs.unlinkSync(at('d')));
  await say('rm', () => promises.rm(at('d'), { recursive: true }));
  await say('rm nothing', () => fs.rmSync(at('d')));
  await say('rm nothing by force', () => fs.rmSync(at('d'), { force: true }));
  await say('chmod', () => [fs.chmodSync(at('a'), 0o600), (fs.statSync(at('a')).mode & 0o777).toString(8)][1]);
  await say('truncate', () => [fs.truncateSync(at('a'), 2), fs.readFileSync(at('a'), 'utf8')][1]);
  await say('mkdtemp', async () => (await promises.mkdtemp(at('t-'))).length - folder.length);
  await say('realpath', () => promises.realpath(at('a')));
  await say('realpathSync', () => fs.realpathSync(at('a')));
  await say('streams', async () => {
    await pipeline(fs.createReadStream(at('a')), fs.createWriteStream(at('s'), { flags: 'a' }));
    const out = fs.createWriteStream(at('s'), { flags: 'a' });
    for (let i = 0; i < 20; i++) out.write(String(i));
    await new Promise((done) => out.end(done));
    return fs.readFileSync(at('s'), 'utf8');
  });
  await say('callbacks', () => new Promise((done, fail) => {
    fs.open(at('a'), (error, fd) => error ? fail(error) : fs.read(fd, Buffer.alloc(2), (_, count) => fs.close(fd, () => done(count))));
  }));
  await say('a large file', () => [fs.writeFileSync(at('l'), Buffer.alloc(3_000_000, 'x')), fs.readFileSync(at('l')).length][1]);
  return said;
}
`;

/** What a simulated process hands to `say` while it starts. */
async function said(file: string, source: string): Promise<unknown> {
  const answer = new Promise((resolve) => Reflect.set(globalThis, 'say', resolve));
  await run(file, `${source}\n${store()}`);
  return answer;
}

it('the disk of a simulated process answers as the real one', async () => {
  writeFileSync(new URL('probe.mjs', folder), probe);
  const { probe: work } = (await import(new URL('probe.mjs', folder).href)) as { probe(at: string): Promise<string[]> };
  const simulated = await said('asks.mjs', "import { probe } from './probe.mjs'; globalThis.say(await probe(process.env.DATA_DIR));");
  expect(simulated).toEqual(await work(real));
});

describe('files of the host', () => {
  const host = (name: string): URL => new URL(name, folder);
  const inThere = "import fs from 'node:fs'; import os from 'node:os'; const at = (name) => import.meta.dirname + '/' + name;";

  it('can be read, written over and removed by a simulated process, and stay as they are', async () => {
    for (const name of ['read.txt', 'written.log', 'removed.txt']) writeFileSync(host(name), `${name} of the host`);
    const simulated = await said(
      'changes.mjs',
      `${inThere}
      fs.appendFileSync(at('written.log'), 'a line');
      fs.rmSync(at('removed.txt'));
      fs.writeFileSync(at('new.txt'), '');
      fs.writeFileSync('relative.txt', 'relative');
      fs.writeFileSync(os.tmpdir() + '/temporary.txt', 'temporary');
      const names = fs.readdirSync(at('.')).filter((name) => /txt|log/.test(name));
      globalThis.say([names, ...[at('read.txt'), at('written.log'), process.cwd() + '/relative.txt', os.tmpdir() + '/temporary.txt']
        .map((file) => fs.readFileSync(file, 'utf8'))]);`,
    );
    expect(simulated).toEqual([['new.txt', 'read.txt', 'written.log'], 'read.txt of the host', 'a line', 'relative', 'temporary']);
    for (const name of ['read.txt', 'written.log', 'removed.txt']) expect(readFileSync(host(name), 'utf8')).toBe(`${name} of the host`);
    for (const name of [host('new.txt'), 'relative.txt', join(tmpdir(), 'temporary.txt')]) expect(existsSync(name)).toBe(false);
  });

  it('are no place for data: what an earlier run left would be part of each', async () => {
    writeFileSync(host('state.json'), '{}');
    const changes = `${inThere} fs.writeFileSync(at('state.json'), fs.readFileSync(at('state.json')) + ' ');`;
    await expect(run('leftover.mjs', `${changes}\n${store()}`)).rejects.toThrow(
      /state\.json from before the run, and changes it, which is not/,
    );
    expect(readFileSync(host('state.json'), 'utf8')).toBe('{}');
  });
});

it('files of one run are not there in the next, and their times are of the simulated clock', async () => {
  const first = `import fs from 'node:fs'; const file = process.env.DATA_DIR + '/a'; const before = fs.existsSync(file);
    fs.writeFileSync(file, ''); const { mtimeMs, birthtimeMs, ino, dev } = fs.statSync(file);
    globalThis.say([before, Math.floor(mtimeMs) === Date.now(), birthtimeMs === mtimeMs, dev, ino]);`;
  const [once, again] = [await said('first.mjs', first), await said('first.mjs', first)];
  expect(once).toEqual([false, true, true, 0, expect.any(Number)]);
  expect(again).toEqual(once);
});

import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { commandIn, runInProcess } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lab-file-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const example = (name: string): string => fileURLToPath(new URL(`../../../examples/${name}`, import.meta.url));

function write(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

const header = '{"type":"header","trace":1}\n';

describe('lightcone lab FILE refuses with one sentence', { timeout: 180_000 }, () => {
  async function refusal(words: string): Promise<string> {
    const { code, err } = await runInProcess(`lab ${words} --out ${join(folder, 'site')}`);
    expect([code, err.trim().includes('\n    at '), existsSync(join(folder, 'site'))]).toEqual([2, false, false]);
    return err.replace(/\s+/g, ' ');
  }

  it('a file that is missing, cut short, too large or no run', async () => {
    expect(await refusal(join(folder, 'none.json'))).toContain('there is no such file');
    expect(await refusal(write('cut.json', '{ "replay": 1, "subject": "ra'))).toContain('is damaged or was cut short');
    expect(await refusal(write('plan.json', '{ "replay": 1, "subject": "raft", "plan": 3 }'))).toContain('replay.plan must be an object');
    expect(await refusal(write('bad.jsonl', `${header}{"type":\n{}\n`))).toMatch(/^LC_TRACE_SYNTAX/);
    truncateSync(write('huge.jsonl', ''), 300_000_000);
    expect(await refusal(join(folder, 'huge.jsonl'))).toContain('has 300000000 bytes');
    write('broken/trace.jsonl', header);
    write('broken/report.json', '{ "checks": [3] }');
    expect(await refusal(join(folder, 'broken'))).toContain('report.json is damaged');
  });

  it('a replay file that names a module, which it does not run', async () => {
    const ran = join(folder, 'ran');
    const module = write('named.mjs', `import { writeFileSync } from 'node:fs';\nwriteFileSync(${JSON.stringify(ran)}, '');`);
    const path = join(folder, 'named.json');
    await runInProcess(`simulate raft --mutant double-vote --nodes 3 --seed 1 --save ${path}`);
    write('named.json', JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), subject: module }));
    expect(await refusal(path)).toContain('which is not built in: name its file with --module');
    expect(existsSync(ran)).toBe(false);
  });

  it('a protocol that needs Node.js, with the place of the import', async () => {
    write('native.ts', `import 'node:os';\n${readFileSync(example('my-protocol/my-protocol.ts'), 'utf8')}`);
    const { code, err } = await commandIn(folder).started('lab ./native.ts --out site').ended;
    expect([code, err.replace(/\s+/g, ' ')]).toEqual([2, expect.stringContaining('native.ts:1: node:os exists only in Node.js')]);
  });
});

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-plan-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const example = new URL('../../../examples/plans/shop.yaml', import.meta.url).pathname;

async function plan(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const io = recordingIo();
  const code = await run(['plan', ...args], io);
  return { code, out: io.outText(), err: io.errText() };
}
const written = (text: string, name = 'plan.yaml'): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

describe('lightcone plan FILE', () => {
  it('says how long clients wait, what stops writes, and what to change', async () => {
    const { code, out } = await plan(example);
    expect(code).toBe(4);
    expect(out).toMatch(/^shop: 5 nodes in 3 regions, Raft, led from frankfurt-1\.$/m);
    expect(out).toMatch(/NOT MET: writes within 250 ms; from singapore they take 296 ms/);
    expect(out).toMatch(/^ {2}virginia +30 % +231 \(\d+\)/m);
    expect(out).toMatch(/^ {2}frankfurt and a node in virginia +\d s$/m);
    expect(out).toMatch(/1\. Put zurich in place of virginia-2: a write takes 59 ms/);
    for (const line of out.split('\n')) expect(line.length).toBeLessThanOrEqual(recordingIo().width);
  });

  it('states the cost of lag with its assumption, in text, JSON and the page, and says where the estimate is capped', async () => {
    const shop = (windowMs: number): string => {
      const stock = { name: 'stock', kind: 'stock', requestsPerSecond: 1000, popularity: 0.01, items: 10_000, oversoldItemCost: 25 };
      return written(JSON.stringify({ plan: 1, name: 'shop', nodes: { paris: 1 }, data: [{ ...stock, windowMs }] }), 'cost.json');
    };
    const textOf = async (...args: string[]): Promise<string> => (await plan(...args)).out.replace(/\s+/g, ' ');
    const page = join(folder, 'cost.html');
    const sentence =
      'At 25 an item, that costs 50. If every item of the shop sells like this one and is restocked as soon as it sells out, the lag costs 432,000 a day, or 2,160 a day for each millisecond.';
    expect(await textOf(shop(200), '--html', page)).toContain(sentence);
    expect(readFileSync(page, 'utf8')).toContain(sentence);
    expect(JSON.parse(await textOf(shop(200), '--json')).data[0].oversold.cost.perDayPerMs).toBeCloseTo(2160, 6);
    expect(await textOf(shop(20_000))).toMatch(/21,600,000 a day\. That is the cap .* each millisecond up to 10,000 ms costs 2,160 a day/);
  });

  it('meets its needs after the change that it names', async () => {
    const changed = readFileSync(example, 'utf8').replace('virginia: 2,', 'virginia: 1, zurich: 1,');
    const { code, out } = await plan(written(changed, 'changed.yaml'));
    expect([code, out]).toEqual([0, expect.not.stringContaining('NOT MET')]);
  });

  it('names every step of a change, and never advises nothing beside an unmet need', async () => {
    const advice = async (fields: string) => (await plan(written(`plan: 1\nname: a\n${fields}`, 'steps.yaml'))).out.replace(/\s+/g, ' ');
    expect(await advice('nodes: { paris: 1 }\nquorum: { reads: 1, writes: 1 }\nneeds: { survives: node }')).toContain(
      '1. Add 2 nodes in paris, and set the quorum to 2 for reads and 2 for writes:',
    );
    const zones = 'nodes: [{ region: paris, zone: a }, { region: paris, zone: a }, { region: paris, zone: b }]\nneeds: { survives: zone }';
    expect(await advice(zones)).toMatch(/Errors .* majority-in-one-zone: .* 1\. Move paris-2 to another zone \(c\): a write still takes/);
    const far = await advice(
      'nodes: { paris: 1, tokyo: 1, oslo: 1 }\nclients: { paris: 1 }\nleader: tokyo\nneeds: { writeMs: 99, survives: region }',
    );
    expect(far).toMatch(/NOT MET: writes .* estimated from distances.* 1\. [^:]*[lL]ead from paris-1:/);
    expect(await advice('nodes: [{ region: paris, zone: c }]\nneeds: { survives: zone }')).toContain(
      '1. Add 2 nodes in paris (zone a, zone b):',
    );
    expect(
      await advice(
        'protocol: quorum\nnodes: { paris: 2, tokyo: 1 }\nclients: { paris: 1 }\nleader: tokyo\nquorum: { reads: 1, writes: 3 }',
      ),
    ).toContain('in place of tokyo-1, and remove `leader`:');
    expect(await advice('nodes: { paris: 2, tokyo: 1 }\nneeds: { survives: region }')).toContain(
      'These figures keep the clients in paris, tokyo.',
    );
    const weak = await plan(
      written('plan: 1\nname: a\nprotocol: quorum\nnodes: { paris: 3 }\ndata: [{ name: pay, kind: money }]', 'weak.yaml'),
    );
    expect([weak.code, weak.out]).toEqual([4, expect.stringContaining('Keep pay in a stronger store')]);
  });

  it('as JSON and as Markdown, in which names stay text', async () => {
    const file = written('{"plan": 1, "name": "a|b <i>", "nodes": {"paris": 3}}', 'plan.json');
    const json = JSON.parse((await plan(file, '--json')).out) as { leader: string; latency: { clients: unknown[] } };
    expect([json.leader, json.latency.clients.length]).toEqual(['paris-1', 1]);
    expect((await plan(file, '--markdown')).out).toMatch(/^a\\\|b \\<i\\>: 3 nodes.*\n(?:.*\n)*\| paris \| 100 % \|/);
  });

  it('--html writes one page with a map, in which names stay text, and overwrites nothing', async () => {
    const file = written('plan: 1\nname: <script>x</script>\nnodes: { paris: 2, sydney: 1 }', 'named.yaml');
    const page = join(folder, 'plan.html');
    expect((await plan(file, '--html', page)).code).toBe(0);
    const html = readFileSync(page, 'utf8');
    expect(html).not.toContain('<script>');
    expect(html).toMatch(/<text [^>]*>sydney: \d+ ms<\/text>/);
    expect((await plan(file, '--html', page)).err).toMatch(/^LC_FILE_EXISTS/);
  });

  it.each([
    ['region', 'violation">NOT MET: survives the loss of any one region'],
    ['node', 'pass">All needs are met.'],
  ])('the page of a plan that must survive a %s leads with the verdict, and shows code as code', async (survives, verdict) => {
    const file = written(`plan: 1\nname: a\nnodes: { paris: 3 }\nneeds: { survives: ${survives} }`, `${survives}.yaml`);
    const page = join(folder, `${survives}.html`);
    await plan(file, '--html', page);
    const [, content] = readFileSync(page, 'utf8').split('<main>');
    expect(content).toContain(`<h1 class="headline"><span class="verdict ${verdict}`);
    expect(content).not.toContain('`');
  });

  it('how much a quorum store bears, and how often it reads old values', async () => {
    const store = (quorum: string) =>
      written(`plan: 1\nname: a\nprotocol: quorum\nnodes: { paris: 5 }\nquorum: ${quorum}\nload: { perNode: 1000 }`, 'load.yaml');
    expect((await plan(store('{ reads: 3, writes: 3 }'))).out).toMatch(/^ {2}All nodes together serve 1,66[67] operations a second\.$/m);
    expect((await plan(store('{ reads: 1, writes: 1 }'))).out).toMatch(/Right after a write, 80 % of the reads miss it/);
  });

  it('audit: exit code 1 after an error', async () => {
    expect(await plan('audit', example)).toMatchObject({ code: 1, out: expect.stringContaining('needs-not-met: writes within 250 ms') });
    expect((await plan('audit', written('plan: 1\nname: a\nnodes: { paris: 3 }', 'sound.yaml'))).code).toBe(0);
    const unsafe = written('plan: 1\nname: a\nprotocol: quorum\nnodes: { paris: 3 }\nquorum: { reads: 1, writes: 1 }', 'unsafe.yaml');
    const { code, out } = await plan('audit', unsafe);
    expect([code, out]).toEqual([
      1,
      expect.stringMatching(/^Now \(error\)\n {2}1\. quorums-do-not-meet: R \+ W = 2 is not more than the 3 votes/m),
    ]);
  });

  it.each([
    ['plan: 1\nname: a\nnodes: { paris: 3, atlantis: 1 }', 'bad.yaml:3: "atlantis" is not a known city or cloud region'],
    ['plan: 1\nname: a\nnodes: [', 'not YAML'],
    ['plan: 1\nname: a\nnodes: { paris: 3 }\nroundTrips: none.csv', 'none.csv cannot be used: there is no such file'],
    ['plan: 2', '`plan` must be 1, not 2'],
  ])('%j: one sentence, exit 2', async (text, sentence) => {
    const { code, out, err } = await plan(written(text, 'bad.yaml'));
    expect([code, out, err.trim().split('\n').length]).toEqual([2, '', 1]);
    expect(err).toContain(sentence);
  });
});

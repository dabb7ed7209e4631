/** `lightcone plan FILE` says what a placement of replicas allows: how long clients wait, what stops it, what to change. */
import { dirname, join } from 'node:path';
import { exitCodes } from '../../base/core/index.ts';
import { type DocumentKind, readDocument, textOf } from '../../base/node/yaml-document.ts';
import { type Answer, answer, ledFrom, type Plan, parsePlan, without, withRegion } from '../../production/plan/index.ts';
import { loadLinearSolver } from '../../production/plan/node/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { fileText } from '../shell/file-text.ts';
import { listed } from '../shell/listed.ts';
import { refuseExisting, writeOutput } from '../shell/output-file.ts';
import { type Report, type Section, sectionsAsMarkdown, sectionsAsText } from '../shell/sections.ts';
import { sectionsAsHtml } from '../shell/sections-html.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { audited } from './plan-audit.ts';
import { planDifference } from './plan-difference.ts';
import { msText } from './plan-figures.ts';
import { initPlan } from './plan-init.ts';
import { planSections, planVerdict, summary } from './plan-sections.ts';

const planDocument: DocumentKind = { code: 'LC_PLAN', name: 'plan' };

/** Files that the plan names stand next to it. */
async function readPlan(path: string): Promise<Plan> {
  const read = (file: string): string => fileText(join(dirname(path), file));
  return readDocument(await textOf(path, planDocument), path, planDocument, (value, source) => parsePlan(value, source, read));
}

/** Both figures side by side. */
async function simulated({ plan, leader, latency }: Answer): Promise<{ readonly section: Section; readonly json: unknown }> {
  // Loaded only when it is asked for: it brings the simulator along.
  const { simulatePlacement } = await import('../../api/built-in-protocols/index.ts');
  const { writeMs, seed } = simulatePlacement(plan, leader);
  const rows = latency.clients.map(({ region, median }) => {
    const ms = writeMs.get(region) ?? null;
    return [region, msText(median.write), ms === null ? 'never' : msText(ms)];
  });
  return {
    section: {
      title: `Median of a write in the simulator, in ms (seed ${seed})`,
      table: { head: ['clients in', 'planned', 'simulated'], rows },
    },
    json: { seed, writeMs },
  };
}

async function answered(plan: Plan, withSimulation: boolean): Promise<Report> {
  const json = answer(plan, plan.load === null || plan.protocol !== 'quorum' ? null : await loadLinearSolver());
  if (withSimulation) {
    const { section, json: measured } = await simulated(json);
    const alone = await answered(plan, false);
    return { ...alone, sections: [...alone.sections, section], json: { ...json, simulated: measured } };
  }
  const verdict = planVerdict(json);
  const exit = verdict.verdict === 'violation' ? exitCodes.thresholdMissed : exitCodes.pass;
  return { headline: summary(json), verdict, sections: planSections(json), json, exit };
}

/** What the options change in the plan, in their order in the help; none: null. */
function changed(plan: Plan, args: Arguments): { readonly plan: Plan; readonly what: string } | null {
  const changes = [
    { option: 'lose', words: 'without', change: without },
    { option: 'add-region', words: 'with a node in', change: withRegion },
    { option: 'move-leader', words: 'led from', change: ledFrom },
  ].flatMap((one) => args.texts(one.option).map((name) => ({ ...one, name })));
  if (changes.length === 0) return null;
  return {
    plan: changes.reduce((sofar, { change, name }) => change(sofar, name), plan),
    what: changes.map(({ words, name }) => `${words} ${name}`).join(', '),
  };
}

function compared(plan: Plan, { plan: other, what }: NonNullable<ReturnType<typeof changed>>): Report {
  const json = { now: answer(plan), changed: answer(other) };
  const { headline, sections } = planDifference(json.now, json.changed, what);
  return { headline, sections, json, exit: exitCodes.pass };
}

async function run(args: Arguments, io: Io): Promise<number> {
  const [first, second] = args.positionals as readonly [string, string?];
  if (first === 'init') {
    await initPlan(second ?? 'plan.yaml', args.text('from'), io);
    return exitCodes.pass;
  }
  if (args.has('from')) throw usageError('--from belongs to plan init');
  const isAudit = first === 'audit';
  if (isAudit !== (second !== undefined))
    throw usageError(isAudit ? 'plan audit needs a FILE' : `plan takes one FILE, not ${JSON.stringify(second)} too`);
  const html = args.text('html');
  refuseExisting(html);
  const plan = await readPlan(second ?? first);
  const change = changed(plan, args);
  if (isAudit && (change !== null || args.has('simulate')))
    throw usageError('plan audit only reads the plan: leave --lose, --add-region, --move-leader and --simulate out');
  const { headline, verdict, sections, json, exit } = isAudit
    ? audited(plan)
    : change === null
      ? await answered(plan, args.has('simulate'))
      : compared(plan, change);
  if (html !== undefined)
    writeOutput(html, sectionsAsHtml('plan', headline, sections, (await import('./plan-map.ts')).planMap(change?.plan ?? plan), verdict));
  if (args.has('json')) io.out(JSON.stringify(json, (_, value) => (value instanceof Map ? Object.fromEntries(value) : value), 2));
  else if (args.has('markdown')) io.out(sectionsAsMarkdown(headline, sections));
  else io.out(sectionsAsText(headline, sections, io.width));
  return exit;
}

export const planVerb: Verb = {
  ...listed.plan,
  positionals: [
    {
      name: 'FILE',
      required: true,
      summary: 'the plan (YAML or JSON); or `audit` to check a plan against rules; or `init` to write a new plan',
    },
    { name: 'PLAN', required: false, summary: 'after `audit` or `init`: the file of the plan; default for `init`: plan.yaml' },
  ],
  options: [
    {
      name: 'lose',
      kind: 'text',
      value: 'NAME',
      summary: 'show what changes while a node, zone (frankfurt/a) or region is down',
      repeats: true,
    },
    { name: 'add-region', kind: 'text', value: 'NAME', summary: 'show what changes with one more node in this region', repeats: true },
    { name: 'move-leader', kind: 'text', value: 'NAME', summary: 'show what changes if the leader is this node, or in this region' },
    {
      name: 'simulate',
      kind: 'flag',
      summary: 'also simulate the plan, and compare the latencies',
      excludes: ['lose', 'add-region', 'move-leader'],
    },
    { name: 'json', kind: 'flag', summary: 'print the answer as JSON', excludes: ['markdown'] },
    { name: 'markdown', kind: 'flag', summary: 'print the answer as Markdown' },
    {
      name: 'from',
      kind: 'text',
      value: 'SOURCE',
      summary: 'with `init`: read the nodes from etcd:URL, postgres://... or kubernetes:FILE',
    },
    { name: 'html', kind: 'text', value: 'FILE', summary: 'write an HTML page with a map to a new file' },
  ],
  examples: [
    ['plan examples/plans/shop.yaml', 'shows latency, outages and better placements'],
    ['plan examples/plans/shop.yaml --lose frankfurt', 'shows what changes while a region is down'],
    ['plan init', 'asks five questions and writes plan.yaml'],
    ['plan init cluster.yaml --from kubernetes:nodes.json', 'reads the nodes from the output of `kubectl get nodes -o json`'],
    ['plan audit examples/plans/shop.yaml', 'lists risks by urgency; the exit code is 1 if there is an error'],
  ],
  run,
};

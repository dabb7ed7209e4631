/** `lightcone plan init [FILE]` asks five questions and writes a plan. */
import { stringify } from 'yaml';
import { LightconeError } from '../../base/core/index.ts';
import { type PlanInput, parsePlan } from '../../production/plan/index.ts';
import { planFrom } from '../../production/plan/node/index.ts';
import { fileText } from '../shell/file-text.ts';
import { PROGRAM } from '../shell/help.ts';
import { refuseExisting, writeOutput } from '../shell/output-file.ts';
import { wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';
import { questions } from './questions.ts';

/** `frankfurt 2, virginia 2`, with or without colons. */
function numbersByRegion(answer: string): { readonly [region: string]: number } {
  return Object.fromEntries(
    answer.split(',').map((part) => {
      const [, region, number] = /^\s*(.*?)[\s:=]*(\d+(?:\.\d+)?)?\s*%?\s*$/.exec(part) ?? [];
      if (region === undefined || region === '') throw new LightconeError('LC_PLAN', `${JSON.stringify(part)} names no region`, { part });
      return [region, Number(number ?? 1)];
    }),
  );
}

function milliseconds(answer: string): number | undefined {
  if (answer === 'any') return undefined;
  const value = Number(answer.replace(/\s*ms$/, ''));
  if (value > 0) return value;
  throw new LightconeError('LC_PLAN', `a number of milliseconds is needed, or "any", not ${JSON.stringify(answer)}`, { answer });
}

function domain(answer: string): 'node' | 'zone' | 'region' {
  if (answer === 'node' || answer === 'zone' || answer === 'region') return answer;
  throw new LightconeError('LC_PLAN', `there are node, zone and region, not ${JSON.stringify(answer)}`, { answer });
}

/** Throws LC_PLAN where the plan so far could not be read. */
function checked(plan: PlanInput): PlanInput {
  parsePlan(plan, 'plan', () => '');
  return plan;
}

export async function initPlan(file: string, source: string | undefined, io: Io): Promise<void> {
  refuseExisting(file);
  if (source === undefined) await askForPlan(file, io);
  else {
    const { plan, seen } = await planFrom(source, fileText);
    writeOutput(file, stringify(plan));
    for (const line of seen) io.out(wrapped(line, '', io.width));
  }
  io.out(`wrote ${file}`);
  io.out(`Next: ${PROGRAM} plan ${file}`);
}

async function askForPlan(file: string, io: Io): Promise<void> {
  const { ask, close } = questions(io);
  try {
    const name = await ask('What is the system called?', 'shop', (answer) => answer);
    const base = await ask('Where are its nodes, and how many?', 'frankfurt 2, virginia 2, singapore 1', (answer) =>
      checked({ plan: 1, name, protocol: 'raft', nodes: numbersByRegion(answer) }),
    );
    const everywhere = Object.keys(base.nodes).join(', ');
    const withClients = await ask('Where are its clients, and in what shares?', everywhere, (answer) =>
      checked({ ...base, clients: numbersByRegion(answer) }),
    );
    const writeMs = await ask('Within how many milliseconds must a write be done?', 'any', milliseconds);
    const survives = await ask('What may be lost without stopping it: a node, a zone or a region?', 'region', domain);
    writeOutput(file, stringify({ ...withClients, needs: { ...(writeMs === undefined ? {} : { writeMs }), survives } }));
  } finally {
    close();
  }
}

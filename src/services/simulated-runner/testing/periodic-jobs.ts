/** For tests: a service with periodic work. It keeps its items at a stubbed host. */
import assert from 'node:assert/strict';
import type { CheckContext, OperationContext } from '../../definition/index.ts';
import type { JudgedProgram } from '../search/findings/outcome.ts';
import { searchProgram } from '../search/search.ts';
import { type SearchedProgram, searchedProgram } from '../search/searched-program.ts';
import { folder } from '../testing.ts';
import { serving, writeService } from './scripts.ts';

export const HOUR_MS = 3_600_000;

interface Item {
  readonly id: number;
  status: 'new' | 'claimed' | 'done';
  isListed: boolean;
}

export interface JobState {
  items: Item[];
  readonly mails: number[];
  purgedUnlisted: number;
}

function change(items: readonly Item[], fields: Partial<Item>): readonly number[] {
  return items.map((item) => Object.assign(item, fields).id);
}

function carryOut(state: JobState, action: string, ids: readonly number[]): unknown {
  const select = (matches: (item: Item) => boolean): readonly Item[] => state.items.filter(matches);
  const fresh = select(({ status }) => status === 'new');
  const open = select(({ status }) => status !== 'done');
  const named = select(({ id }) => ids.includes(id));
  if (action === 'add') state.items.push({ id: 1e8 + state.items.length, status: 'new', isListed: false });
  if (action === 'list') return change(fresh, { isListed: true });
  if (action === 'claim') return change(fresh, { status: 'claimed' });
  if (action === 'reclaim') return change(open, { status: 'claimed' });
  if (action === 'finish') return change(named, { status: 'done' });
  if (action === 'mail') state.mails.push(...ids);
  if (action === 'purge') state.purgedUnlisted += state.items.splice(0).filter(({ isListed }) => !isListed).length;
  return [];
}

const CALL = `function call(action, ids = []) {
  return fetch('https://jobs.example/' + action, { method: 'POST', body: JSON.stringify(ids) }).then((response) => response.json());
}`;
const ADD = `await call('add').catch((error) => call('report').then(() => Promise.reject(error)));`;

/** `claim` takes only new items, and `reclaim` also those that an earlier tick has left. */
export const claimingJob = (action: 'claim' | 'reclaim', periodMs: number): string =>
  `setInterval(() => call('${action}').then((ids) => ids.length > 0 && call('finish', ids)).catch(() => {}), ${periodMs});`;

/** `timers` is the start of the service's code. By default, `check` waits until all items are done. */
export function jobProgram(timers: string, fields: object = {}, nodes = 1): SearchedProgram {
  const definition = {
    services: { api: { entry: writeService(`${timers}\n${CALL}${serving(ADD)}`), nodes } },
    state: (): JobState => ({ items: [], mails: [], purgedUnlisted: 0 }),
    hosts: {
      'https://jobs.example': async (request: Request, { state }: { readonly state: JobState }) =>
        Response.json(carryOut(state, new URL(request.url).pathname.slice(1), (await request.json()) as number[])),
    },
    operations: { add: ({ url }: OperationContext) => fetch(url, { method: 'POST' }) },
    check: ({ state, eventually }: CheckContext<JobState>) =>
      eventually(() => {
        for (const { status } of state.items) assert.ok(status === 'done', `an item stays ${status}`);
      }),
    ...fields,
  };
  return searchedProgram(definition, 'test', folder);
}

export const searchJobs = (program: SearchedProgram, seeds: number): Promise<JudgedProgram> =>
  searchProgram(program, { firstSeed: 1, seeds, skipComparison: true });

/** It changes the working directory, and so it needs its own process. */
import assert from 'node:assert/strict';
import { afterEach, expect, it } from 'vitest';
import { readProject } from '../project.ts';
import { findSourceVariables } from '../settings/source-variables.ts';
import { enterProject, leaveProject } from '../testing.ts';
import { readApiKnowledge } from './api-knowledge.ts';
import { type Draft, fieldsOf, firstDraft } from './draft.ts';
import { explore } from './exploration.ts';
import { findStart } from './find-start.ts';

afterEach(leaveProject);

const LISTEN = "require('node:http').createServer((_, response) => response.end()).listen(process.env.PORT);";
const CONNECT = "require('node:net').connect(6000 + 380, process.env.TARGET)";

/** The draft with which the project starts, if all its errors have the same message. */
async function repairWithoutMessages(scripts: object, files: { [name: string]: string }, change: Partial<Draft> = {}) {
  enterProject({ scripts: { start: 'node server.js', ...scripts } }, Object.entries(files));
  const project = readProject();
  const service = project.service ?? assert.fail('no service');
  const [source, api] = [
    findSourceVariables(service.folder),
    await readApiKnowledge(project.folders, { openapi: undefined, har: undefined }),
  ];
  const tryDraft = async (draft: Draft) => {
    const exploration = await explore(fieldsOf(draft), api);
    return { ...exploration, failure: exploration.failure && { ...exploration.failure, message: 'reworded' } };
  };
  const { draft, exploration } = await findStart({ ...firstDraft(project, service, source), ...change }, { project, source, tryDraft });
  expect(exploration.failure).toBeNull();
  return draft;
}

it.each([
  ['crashes', 'localhost', `${CONNECT}.on('connect', () => { ${LISTEN} });`],
  ['waits in silence', 'localhost', `setInterval(() => {}, 1000); ${CONNECT}.on('error', () => {}).on('connect', () => { ${LISTEN} });`],
  ['crashes', 'cache.internal', `${CONNECT}.on('connect', () => { ${LISTEN} });`],
  [
    'waits in silence',
    'cache.internal',
    `setInterval(() => {}, 1000); ${CONNECT}.on('error', () => {}).on('connect', () => { ${LISTEN} });`,
  ],
])('init adds the address of a database if the service %s without %s', async (_, host, source) => {
  const draft = await repairWithoutMessages({}, { 'server.js': source }, { databases: ['redis'], env: { TARGET: host } });
  expect(draft.servers).toEqual({ redis: { addresses: [`${host}:6380`] } });
});

it.each([
  ['ends', 'module.exports = {};'],
  ['never listens', 'setInterval(() => {}, 1000);'],
])('init tries another entry if the first %s', async (_, source) => {
  const draft = await repairWithoutMessages({}, { 'server.js': source, 'boot.js': LISTEN });
  expect(draft.service.entry).toBe('boot.js');
});

it('init leaves out a worker that uses something which is not simulated', async () => {
  const files = { 'server.js': LISTEN, 'jobs.js': "require('node:child_process').execFileSync('convert');" };
  const draft = await repairWithoutMessages({ 'start:worker': 'node jobs.js' }, files);
  expect([draft.worker, draft.notes]).toEqual([null, ['Left out: the reworded']]);
});

it('init replaces the value with which the service fails, and keeps a placeholder that works', async () => {
  const files = {
    'server.js': `new URL(process.env.SHOP_URL); ${LISTEN}`,
    '.env.example': 'SHOP_URL=hier.eintragen\nJWT_SECRET=your-secret',
  };
  expect((await repairWithoutMessages({}, files)).env).toEqual({ SHOP_URL: 'http://localhost:8080' });
});

it('init removes its made-up variables if the service starts only without them', async () => {
  const files = { 'server.js': `if (process.env.SMTP_HOST) throw new Error('no mail'); ${LISTEN}` };
  expect((await repairWithoutMessages({}, files)).env).toEqual({});
});

it('a service starts with the variables of several env files, of which the later wins', async () => {
  const files = {
    'server.js': `require('node:assert').equal(process.env.A + process.env.B, '13'); ${LISTEN}`,
    'compose.yaml': 'services: { api: { build: ., env_file: [vars/one, vars/two] } }',
    'vars/one': 'A=1\nB=2',
    'vars/two': 'B=3',
  };
  expect((await repairWithoutMessages({}, files)).env).toEqual({});
});

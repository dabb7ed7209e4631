/** These tests change the working directory, so they need their own process. */
import assert from 'node:assert/strict';
import { afterEach, expect, it } from 'vitest';
import { type Exploration, findBackendStart, firstBackendDraft, readBackend } from '../../services/project-reader/index.ts';
import { enterProject, leaveProject } from '../../services/project-reader/testing.ts';
import { adviceFor } from './backend-report.ts';

afterEach(leaveProject);

function readProject() {
  enterProject(null, [
    ['Procfile', 'web: sh app'],
    ['Makefile', 'build:\n\ttrue\nrun:\n\tsh one serve\n\tsh two serve\n\tsh three serve\n'],
    ['.env.example', 'API_KEY=\nTITLE=\nDEBUG=False\nLIMIT=many'],
  ]);
  return readBackend() ?? assert.fail('no backend');
}

const failureWith = (line: string) => ({ code: 'LC_USAGE', node: 'web-1', message: `web-1 does not start\n  ${line}` }) as const;

async function countAttempts(errorOf: (attempt: number) => string): Promise<number> {
  const backend = readProject();
  let attempts = 0;
  await findBackendStart(firstBackendDraft(backend), backend, async () => {
    return { failure: failureWith(errorOf(++attempts)), origins: [] } as Partial<Exploration> as Exploration;
  });
  return attempts;
}

it('findBackendStart stops after three attempts with the same error, ignoring timestamps', async () => {
  expect(await countAttempts((attempt) => `Error: no licence at 10:0${attempt}`)).toBe(3);
});

it('findBackendStart keeps trying while each error is new', async () => {
  expect(await countAttempts((attempt) => `Error: ${'x'.repeat(attempt)}`)).toBeGreaterThan(3);
});

it.each([
  ["Error: Cannot find module '/shop/dist/main.js'", 'Run `make build` first'],
  ['web/embed.go:5:12: pattern dist: no matching files found', 'Run `make build` first'],
  ["Error: Cannot find module '/shop/node_modules/orm/dist/index.js'", "Install the project's dependencies"],
])('the advice for "%s" is: %s', (line, advice) => {
  expect(adviceFor(failureWith(line), readProject())).toContain(advice);
});

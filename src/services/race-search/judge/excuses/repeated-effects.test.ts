import { expect, it } from 'vitest';
import type { Line } from '../../effects/difference.ts';
import { seemsPerInstance } from './repeated-effects.ts';

it('each instance may write its own row to a job log, but not to a business table such as payroll_runs', () => {
  const tables = ['job_runs', 'TaskExecution', 'cron_log', 'payroll_runs', 'logins'];
  const perInstance = tables.filter((title) => seemsPerInstance({ fact: { title }, text: '' } as Line));
  expect(perInstance).toEqual(['job_runs', 'TaskExecution', 'cron_log']);
});

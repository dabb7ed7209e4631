import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeProject } from '../../../test/processes/projects.ts';
import { PlaceholderValues } from '../../services/definition/index.ts';
import { fillEnvValues, RecordingFile, readHar } from '../../services/recording/index.ts';
import { saveRecording } from './job.ts';
import { startsTestRunner } from './record-tests.ts';

it('a test command that contains a password is saved so that it can be restored, or is refused', () => {
  const folder = writeProject({ '.env': 'DB_PASSWORD=notebooks' });
  const [path, envFiles] = [join(folder, 'tests.har'), [join(folder, '.env')]];
  const values = new PlaceholderValues(envFiles, {});
  const target = new RecordingFile(path, { isFresh: false, client: undefined, takenNames: [] });
  const job = { target, readPrivateValues: () => values.privateValues() };
  const save = (command: string) => saveRecording(job, { entries: [], notTested: [], tests: { command, cwd: '.' } });
  save('NOTEBOOKS_DB=postgres jest');
  expect(() => save(`KEY=${btoa('a:notebooks')} jest`)).toThrow('contains a secret, so it cannot be saved');
  expect(readHar(path).tests?.command).toBe('{{env:DB_PASSWORD:upper}}_DB=postgres jest');
  expect(fillEnvValues(readHar(path), values.lookUp).tests?.command).toBe('NOTEBOOKS_DB=postgres jest');
});

it("a test runner is recognised behind the scripts of package.json, and a browser's runner is not one", () => {
  const scripts = { test: 'npm run test:api', 'test:api': 'vitest run', e2e: 'playwright test', loop: 'npm run loop' };
  const commands = ['npm test', 'node --test', 'A=1 npx jest api', 'npm run e2e', 'npx playwright test', 'npm run loop', 'node clicks.mjs'];
  expect(commands.filter((command) => startsTestRunner(command, scripts))).toEqual(commands.slice(0, 3));
});

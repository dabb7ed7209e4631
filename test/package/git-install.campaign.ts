import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { command } from '../support/installed-package.ts';
import { canFollowTutorial, followTutorial, tutorialFromGit } from '../support/tutorial.ts';

it.skipIf(!canFollowTutorial())('the last commit installs from a git address, and runs the tutorial (needs Django and PostgreSQL)', () => {
  // The clone gets another owner, so it must not share its files with this repository.
  const { cwd: project } = followTutorial(tutorialFromGit(), (checkout) =>
    execFileSync('git', ['clone', '-q', '--no-hardlinks', root, checkout]),
  );
  expect(readFileSync(join(project, 'package.json'), 'utf8')).toContain('"lightcone": "git+file:');
  const validated = command('npx', ['--no', 'lightcone', 'validate', '--nodes', '3'], project);
  expect(validated).toMatchObject({ code: 0, out: expect.stringContaining('0 FAIL') });
});

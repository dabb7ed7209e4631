import { copyFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { canFollowTutorial, followTutorial, tutorial } from '../../support/tutorial.ts';
import { folder } from './installation.ts';

it.skipIf(!canFollowTutorial())('the tutorial works as written, without root (needs Django, PostgreSQL and namespaces)', () => {
  const [tarball = ''] = readdirSync(folder).filter((name) => name.endsWith('.tgz'));
  const project = followTutorial(tutorial, (checkout) => copyFileSync(join(folder, tarball), join(checkout, tarball)));
  const read = (path: string): string => readFileSync(join(project, path), 'utf8');
  expect(read('races.sh')).toContain('race:pay+pay:shop_card');
  expect(read('.github/workflows/lightcone-races.yml')).toContain('lightcone check ./lightcone/program.mjs --sarif');
});

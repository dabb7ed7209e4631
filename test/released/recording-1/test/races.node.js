// Written by `lightcone --write-test`. It fails if a finding comes back, and if the search reaches no verdict.
import { it } from 'node:test';
import { expectPass } from 'lightcone/regression';

const project = { testFile: import.meta.url, cwd: '..' };

it('race:enter_gym+enter_gym:passes stays fixed', async () => {
  await expectPass(['simulate', './lightcone/program.mjs', '--only', 'race:enter_gym+enter_gym:passes'], project);
});

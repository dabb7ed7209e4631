// The search of `lightcone simulate` as a test. Your test suite does not pick it up. Run it with:
// node --test lightcone/program.node.mjs
import { test } from 'node:test';
import { checkProgram } from 'lightcone/programs';
import program from './program.mjs';

test('the service keeps its promises under faults', () => checkProgram({ ...program, seeds: 100 }));

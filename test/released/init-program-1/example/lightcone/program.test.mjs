/** The same search as a test: it needs no server, and fails with the smallest run that it finds. */
import { test } from 'node:test';
import { checkProgram } from 'lightcone/programs';
import program from './program.mjs';

test('every read finds the newest acknowledged write', () => checkProgram({ ...program, seeds: 100 }));

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import type { RealProgram } from '../../../services/real-runner/index.ts';
import { formatHar } from '../../../services/recording/index.ts';
import { entryOf, requestOf } from '../../../services/recording/testing.ts';
import { credentialsOfRecording } from './secrets.ts';

it.each([
  ['.lightcone/private/a.har', ['my-own-password', 's3ss10nOfTheShop', 't0kenOfTheShop']],
  ['lightcone/a.har', []],
])('the credentials that reports hide for the recording %s are %j', (path, credentials) => {
  const headers = { authorization: 'Bearer t0kenOfTheShop', cookie: 'sid=s3ss10nOfTheShop; lang=en', 'x-api-key': '{{env:KEY}}' };
  const entries = [entryOf(requestOf('POST /pay', { password: 'my-own-password', item: 'maple' }, headers))];
  const folder = writeProject({ [path]: formatHar({ entries, notTested: [] }) });
  expect(credentialsOfRecording({ recording: { path: join(folder, path) } } as RealProgram).toSorted()).toEqual(credentials);
});

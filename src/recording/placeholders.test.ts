import fc from 'fast-check';
import { expect, it } from 'vitest';
import { createSecretReplacer, ENCODINGS } from '../redaction/index.ts';
import { fillEnvValues, hideEnvValues } from './placeholders.ts';

const hide = (text: string, secret: string) => hideEnvValues({ entries: [], notTested: [text] }, new Map([['KEY', secret]]));

it('each encoding that a report hides becomes a placeholder, which gives the same text back', () => {
  const secrets = fc.array(fc.constantFrom(...'aZ7 "\'\\/&<>%+?ä😀'), { maxLength: 12 }).map((middle) => `Zq7k${middle.join('')}W9xL`);
  const property = fc.property(secrets, (secret) => {
    const text = [...ENCODINGS.values()].map((encode) => encode(secret)).join('|');
    const hidden = hide(text, secret);
    expect(createSecretReplacer([secret], '', () => false)(text)).toMatch(/^\|+$/);
    expect(hidden.notTested[0]).toMatch(/^(\{\{env:KEY(:\w+)?\}\}\|?)+$/);
    expect(fillEnvValues(hidden, () => [secret]).notTested).toEqual([text]);
  });
  fc.assert(property, { seed: 11, numRuns: 50 });
});

it.each([
  ['Zq7kW9xLm2RtVb4HnP5s', 'Zq7kW9xLm2RtVb', 'REDACTED'],
  ['Zq7kW9xLm2RtVb4HnP5s', 'Zq7kW9...', 'REDACTED...'],
  ['Zq7kW9xLm2', '5A71376B5739784C6D32', 'REDACTED'],
  ['hunter2', btoa('me:hunter2!!'), 'bWU6REDACTEDEh'],
  ['a1b2@shop24x.example', 'ann@shop24x.example', 'ann@shop24x.example'],
  ['00000000-0000-0000-0000-000000000001', '00000000-0000-0000-0000-000000000002', '00000000-0000-0000-0000-000000000002'],
])('with the secret %s, the text %s is saved as %s', (secret, text, saved) => {
  expect(hide(text, secret).notTested).toEqual([saved]);
});

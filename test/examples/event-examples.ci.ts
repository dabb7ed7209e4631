/** The examples that are built on events: what their READMEs show. Their scenarios under faults are in event-examples.campaign.ts. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { transcriptOf } from '../support/example-commands.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-event-examples-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it.each(['bank', 'user-names', 'write-ahead-log'])(
  'the commands of examples/%s print what stands in its README',
  { timeout: 180_000 },
  (example) => {
    const { shown, printed } = transcriptOf(example, folder);
    expect(printed).toBe(shown);
  },
);

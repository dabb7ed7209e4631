/** For tests: one run of a single operation `call`, whose requests are repeated as the test says. */
import type { Value } from '../../../base/core/index.ts';
import type { OperationContext } from '../../definition/index.ts';
import type { PlannedRedelivery } from '../run/redelivery/planned-redelivery.ts';
import { runScript, serving, writeService } from './scripts.ts';

/** Prints each request with all that it has. `handle` then answers it. */
const printing = (handle: string): string =>
  serving(`
    const body = await (await import('node:stream/consumers')).buffer(request);
    console.log(JSON.stringify([process.env.HOSTNAME, request.method, request.url, request.rawHeaders, body.toString('latin1')]));
    ${handle}`);

export interface Received {
  readonly instance: string;
  readonly url: string;
  /** Its method, address, headers and body. */
  readonly whole: string;
}

export async function runWithRedeliveries(
  call: (context: OperationContext) => unknown,
  redeliveries: readonly Omit<PlannedRedelivery, 'id'>[],
  { handle = '' }: { readonly handle?: string } = {},
) {
  const outcome = await runScript(
    { services: { api: { entry: writeService(printing(handle)), nodes: 2 } }, operations: { call }, atLeastOnce: ['call'] },
    { durationMs: 2000, settings: { redeliveries: redeliveries.map((each) => ({ ...each, id: 1 })) as unknown as Value } },
  );
  const received = outcome.lines.flatMap((line): Received[] => {
    if (!line.includes('["api-')) return [];
    const [instance = '', ...rest] = JSON.parse(line.slice(line.indexOf('['))) as string[];
    return [{ instance, url: rest[1] as string, whole: JSON.stringify(rest) }];
  });
  return { ...outcome, received };
}

/** The section `http`: where the watch answers requests. */
import type { JsonSchema, Validator } from '../../../verdicts/scenario/index.ts';
import { type HttpAddress, LOOPBACK } from '../http/access.ts';
import { type Secrets, secretFields, secretOf, text } from './secret.ts';

export interface HttpInput {
  readonly port: number;
  readonly host?: string;
  readonly url?: string;
}

export const httpSchema: JsonSchema = {
  type: 'object',
  description: 'where the watch answers metrics, health and its page; default: off',
  properties: {
    port: { type: 'integer', minimum: 0, maximum: 65_535, description: 'the port; 0: any free one' },
    host: { ...text('the address to listen on; any address but loopback needs a token'), default: LOOPBACK },
    url: text('where people reach it, for links in alerts'),
    ...secretFields('token', 'what a request must know'),
  },
  required: ['port'],
  additionalProperties: false,
};

export interface HttpConfiguration extends HttpAddress {
  readonly token: string | null;
  readonly url: string | null;
}

export function httpOf(input: HttpInput, secrets: Secrets, validator: Validator): HttpConfiguration {
  const { port, host = LOOPBACK, url = null } = input;
  return { port, host, url, token: secretOf('token', { ...input }, 'http', secrets, validator) ?? null };
}

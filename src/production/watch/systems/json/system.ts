/** JSON over HTTP as a system that can be watched. */
import { LightconeError } from '../../../../base/core/index.ts';
import { type AddressForm, serversAt } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { usualWords } from '../words.ts';
import { lookAtJson } from './look-at-json.ts';

const jsonForm: AddressForm = { system: 'JSON over HTTP', scheme: 'json', port: 80, login: true };

export const json: SystemDefinition = {
  name: 'json',
  title: 'JSON over HTTP',
  schemes: ['json'],
  needsConfiguration: true,
  words: usualWords,
  needsMajority: false,
  unit: 'entries',
  position: String,
  form: 'json://USER@HOST:PORT',
  asking(addresses, { answer, ...access }) {
    const servers = serversAt(addresses, access.tls === undefined ? jsonForm : { ...jsonForm, port: 443 }, access);
    if (answer === undefined)
      throw new LightconeError(
        'LC_USAGE',
        'json:// needs a configuration that says what the answers mean: see `answer` in docs/reference/watch.md',
      );
    return { look: (timeoutMs) => lookAtJson(servers, answer, timeoutMs), servers };
  },
};

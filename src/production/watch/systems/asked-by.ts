/** The address form and the questions of a system that keeps no connection between polls. */

import { type AddressForm, type ServerAddress, serversAt } from '../../../clusters/adapters/index.ts';
import type { View } from '../polling/view.ts';
import type { Access, Asking } from './watched-system.ts';

/** Servers whose addresses have the same form. `variable`: where the system's own tools look for a password. */
export function askedBy(
  form: AddressForm,
  look: (servers: readonly ServerAddress[], timeoutMs: number) => Promise<readonly View[]>,
  variable?: string,
): { readonly form: string; asking(addresses: readonly string[], access: Access): Asking } {
  return {
    form: `${form.scheme}://${form.login === true ? 'USER@' : ''}HOST:PORT`,
    asking(addresses: readonly string[], { environment, password = environment[variable ?? ''], ...encryption }: Access): Asking {
      const servers = serversAt(addresses, form, { ...encryption, password });
      return { look: (timeoutMs) => look(servers, timeoutMs), servers };
    },
  };
}

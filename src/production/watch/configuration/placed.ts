/** Adds the place in the configuration to an error about an address or a certificate. */
import { LightconeError } from '../../../base/core/index.ts';

export function placed<T>(source: string, path: string, make: () => T): T {
  try {
    return make();
  } catch (error) {
    if (!(error instanceof LightconeError) || error.code !== 'LC_USAGE') throw error;
    throw new LightconeError('LC_WATCH', `${source}: \`${path}\`: ${error.message}`, { source, path });
  }
}

/** The clients with which `setup` and `sql` reach a database. */
import { createRequire } from 'node:module';
import { LightconeError } from '../../core/index.ts';
import { outside } from '../runtime/process/life.ts';

/** Throws LC_ENVIRONMENT. */
export function libraryPath(specifier: string): string {
  try {
    return outside(() => createRequire(import.meta.url).resolve(specifier));
  } catch (error) {
    const [name] = specifier.split('/');
    throw new LightconeError(
      'LC_ENVIRONMENT',
      `\`sql\` and a \`setup\` of SQL need ${name}: run \`npm install --save-dev ${name}\``,
      {},
      error,
    );
  }
}

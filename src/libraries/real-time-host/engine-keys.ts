/** The keys of a host, from an engine of `crypto` that answers at once or later. */
import { type HostKeys, LightconeError } from '../../base/core/index.ts';
import type { AsyncEngine, Engine } from '../crypto/index.ts';

function answer<T>(made: T | Promise<T>, done: (made: T) => void): void {
  if (made instanceof Promise) made.then(done);
  else done(made);
}

/** Nobody can have signed content that has no encoding, such as a value from the network that is nested too deeply. */
function verified(verify: () => boolean | Promise<boolean>): boolean | Promise<boolean> {
  const invalid = (error: unknown): false => {
    if (error instanceof LightconeError && error.code === 'LC_VALUE') return false;
    throw error;
  };
  try {
    const valid = verify();
    return valid instanceof Promise ? valid.catch(invalid) : valid;
  } catch (error) {
    return invalid(error);
  }
}

/** Signs and verifies for a host. If the platform cannot sign, the process ends, because the node would wait for ever. */
export const engineKeys = (engine: Engine | AsyncEngine): HostKeys => ({
  sign: (content, proof, done) => answer(engine.sign(content, proof), done),
  verify: (signer, content, signature, proof, done) =>
    answer(
      verified(() => engine.verify(signer, content, signature, proof)),
      done,
    ),
});

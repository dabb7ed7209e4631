/** The keys of a host, from an engine of `crypto` that answers at once or later. */
import type { HostKeys } from '../core/index.ts';
import type { AsyncEngine, Engine } from '../crypto/index.ts';

function answer<T>(made: T | Promise<T>, done: (made: T) => void): void {
  if (made instanceof Promise) made.then(done);
  else done(made);
}

/** Signs and verifies for a host. If the platform cannot sign, the process ends, because the node would wait for ever. */
export const engineKeys = (engine: Engine | AsyncEngine): HostKeys => ({
  sign: (content, proof, done) => answer(engine.sign(content, proof), done),
  verify: (signer, content, signature, proof, done) => answer(engine.verify(signer, content, signature, proof), done),
});

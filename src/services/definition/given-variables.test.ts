import { expect, it } from 'vitest';
import { variablesOfEnv } from './given-variables.ts';

it("an error in the function `env` is reported as the user's mistake", () => {
  const env = (): never => {
    throw new TypeError('no postgres');
  };
  expect(() => variablesOfEnv(env, {} as never, [], {} as never)).toThrow(/^`env` .*no postgres.*\(self, all, databases\)/);
});

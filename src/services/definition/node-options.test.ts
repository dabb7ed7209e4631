import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { parseNodeOptions, splitNodeOptions } from './node-options.ts';

it('options and values survive quoting in NODE_OPTIONS, in both spellings (seeds 1 to 200)', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new Random(seed, 'options');
    const options = Array.from({ length: random.below(4) }, () => ({
      name: random.pick(['--import', '--require', '--env-file']),
      value: Array.from({ length: random.between(1, 6) }, () => random.pick([...'a-= "\\'])).join(''),
    }));
    const text = options.map(({ name, value }) => `${name}${random.pick(['=', ' ', '  '])}${JSON.stringify(value)}`).join(' ');
    expect(parseNodeOptions(splitNodeOptions(`${text} app.js -r`)), `seed ${seed}`).toEqual({ options, rest: ['app.js', '-r'] });
  }
});

/** The libraries that read OpenAPI. They are loaded on demand, and before a simulation starts, in which nothing can be imported. */
import { Random } from '../../../../base/core/index.ts';
import type { Fields } from '../source/json.ts';

export interface Libraries {
  parseYaml(text: string): unknown;
  upgradeFromVersion2(document: Fields): Fields;
  /** A text that matches the pattern, always the same. Undefined if the pattern is invalid, or asks for a huge text. */
  sampleOfPattern(pattern: string): string | undefined;
}

const MAX_REPETITIONS = 10_000;

/** An upper bound on how much the counted repetitions of a pattern multiply its length. */
const countRepetitions = (pattern: string): number =>
  [...pattern.matchAll(/(\)?)\{(\d+)(?:,(\d+))?/g)].reduce((product, [, group, least, most]) => {
    const count = Math.max(1, Number(most ?? least));
    return group === '' ? product + count : product * count;
  }, 1);

export async function loadLibraries(): Promise<Libraries> {
  const [yaml, upgrader, { default: RandExp }] = await Promise.all([
    import('yaml'),
    import('@scalar/openapi-upgrader/2.0-to-3.0'),
    import('randexp'),
  ]);
  return {
    parseYaml: (text) => yaml.parse(text, { merge: true, uniqueKeys: false, logLevel: 'error', maxAliasCount: 10_000 }),
    upgradeFromVersion2: (document) => upgrader.upgradeFromTwoToThree(document) as Fields,
    sampleOfPattern(pattern) {
      if (countRepetitions(pattern) > MAX_REPETITIONS) return undefined;
      try {
        const generator = new RandExp(pattern.replace(/^\/(.*)\/[a-z]*$/, '$1'));
        const random = new Random(0, pattern);
        generator.max = 4;
        generator.randInt = (least, most) => random.between(least, most);
        return generator.gen();
      } catch {
        return undefined;
      }
    },
  };
}

import type { Remedy } from '../race-search/index.ts';

export const wholeAdviceOf = ({ advice, inFramework, followUp }: Remedy): string =>
  [advice, inFramework ?? [], followUp ?? []].flat().join(' ');

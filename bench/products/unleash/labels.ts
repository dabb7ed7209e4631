/** Model-labelled, from the rows and the product's source. */
import type { Label } from '../product.ts';

export const labels: readonly Label[] = [
  {
    names: ['race:createSegment+createSegment:events', 'race:createSegment+createSegment:segments'],
    verdict: 'real',
    reason: 'validateName finds the name free in both requests, so two segments have one name.',
    table: 'segments',
    causes: [{ first: { verb: 'SELECT', table: 'segments', has: 'where name' }, harmful: { verb: 'INSERT', table: 'segments' } }],
  },
  {
    names: ['race:enableFlag+enableFlag:events', 'race:enableFlag+enableFlag:feature_strategies'],
    verdict: 'real',
    reason: 'unprotectedUpdateEnabled finds no strategy in either request, so the flag gets its default strategy twice.',
    table: 'feature_strategies',
    causes: [
      {
        first: { verb: 'SELECT', table: 'feature_strategies', has: 'project_name' },
        harmful: { verb: 'INSERT', table: 'feature_strategies' },
      },
    ],
  },
  {
    names: ['race:describeFlag+retypeFlag:features'],
    verdict: 'real',
    reason: 'patchFeature writes back all columns that it has read, so one of the two changes is lost.',
    table: 'features',
    causes: [{ first: { verb: 'SELECT', table: 'features' }, harmful: { verb: 'UPDATE', table: 'features', has: 'description' } }],
    isLater: true,
  },
  {
    names: ['race:archiveFlag+retypeFlag:features', 'race:archiveFlag+describeFlag:features'],
    verdict: 'real',
    reason: 'patchFeature writes back all columns that it has read, so an archived flag is active again.',
    table: 'features',
    causes: [{ first: { verb: 'SELECT', table: 'features' }, harmful: { verb: 'UPDATE', table: 'features', has: 'description' } }],
    isLater: true,
  },
];

import { testConvergence } from './property.ts';

testConvergence({ runs: { memory: 1, local: 1, nats: 1 }, steps: { memory: 40, local: 16, nats: 6 }, seed: 1, everyNthType: 4 });

import { testConvergence } from './property.ts';

testConvergence({ runs: { memory: 80, local: 5, nats: 2 }, steps: { memory: 60, local: 40, nats: 30 }, seed: 1000 });

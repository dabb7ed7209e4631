import { testConvergence } from './property.ts';

testConvergence({ runs: { memory: 150, local: 10, nats: 3 }, steps: { memory: 60, local: 40, nats: 30 }, seed: 1000 });

export { swim } from './definition.ts';
export { antiEntropy, gossip, rumours } from './spreading.ts';

export { store } from './definition.ts';

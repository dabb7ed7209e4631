/** What the tests of several modules need from this module. */
export { differs } from './spreading.ts';

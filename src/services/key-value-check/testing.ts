/** What the tests of several modules need from this module. */
export { accepts, HOST, listens } from './listening.ts';

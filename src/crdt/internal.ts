/** What other modules of this package use. It is not public. */
export { MAX_CHANGE_BYTES } from './messages.ts';
export { type ChangeMessage, splitMessage } from './state-pieces.ts';

/** The kinds of events in the queue, in the order that the world's dispatch relies on. */
export const MESSAGE = 0;
export const REQUEST = 1;
export const REPLY = 2;
export const TIMER = 3;
export const SYNC = 4;
/** Loading, signing or verifying ends. */
export const WORK = 5;
/** The director's own events have this number or a higher one. */
export const CONTROL = 6;

/** A copy is incomplete, damaged, or of another server. The message is a clause that says how. */
export class BadCopy extends Error {}

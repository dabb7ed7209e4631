/** A replay only compares labels, recipients and subjects, so a recording has short digests in place of these texts. */
import { hash } from 'node:crypto';
import { looksGenerated } from './place.ts';

/** Lightcone adds this header to a saved answer, to identify the item of a list that a later request has chosen. */
export const DIGEST_HEADER = 'x-lightcone-digests';
const DIGEST = /^~[\da-f]{8}$/;

/** Returns a digest unchanged, so that saved and live texts can be compared. */
export const digestOf = (text: string): string => (DIGEST.test(text) ? text : `~${hash('sha256', text).slice(0, 8)}`);

/** Ignores the numbers and tokens in the subject of a mail. */
export const digestOfSubject = (subject: string): string =>
  DIGEST.test(subject) ? subject : digestOf(subject.replace(/\S+/g, (word) => (/\d/.test(word) || looksGenerated(word) ? '' : word)));

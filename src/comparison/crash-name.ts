/** The name of a crash. Crashes with equal names are one finding, whichever oracle saw them. */
import { joinName, nameWords } from './name-words.ts';

/** What the supervisor puts around the text of the error. */
const SUPERVISOR_WORDS = /^(program-ended: )?\S+ ended by itself: | \(its handler of uncaught errors then ended it\)$/g;

/** For example `crash:api:Connection-terminated-unexpectedly`. `service` is `default` in a program with one `entry`. */
export const crashName = (service: string, errorText: string): string =>
  joinName('crash', service, nameWords(errorText.replace(SUPERVISOR_WORDS, '')) || 'error');

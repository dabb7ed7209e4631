/** The name of a crash. Crashes with equal names are one finding, whichever oracle saw them. */
import { joinName, nameWords } from './name-words.ts';

/** For example `crash:api:Connection-terminated-unexpectedly`. `service` is `default` in a program with one `entry`. */
export const crashName = (service: string, errorText: string): string => joinName('crash', service, nameWords(errorText) || 'error');

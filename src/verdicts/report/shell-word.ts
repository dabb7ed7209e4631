/** Words of commands that reports and pages offer for copying. */

/** The word, in quotes if a shell would read it otherwise. */
export const shellWord = (word: string): string => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

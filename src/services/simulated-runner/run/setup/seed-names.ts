/** A rollout runs the steps of `setup` again, except for those that load test data. Only their names tell them apart. */

const withoutFolders = (text: string): string => text.replace(/\S*\//g, '');

/** Of a file, a script of package.json, or a program with its arguments. */
export const isSeedName = (text: string): boolean => /seed|fixture/i.test(text) && !/migrat/i.test(withoutFolders(text));

/** `isWithinSeed`: a script with the name of a seed has called it. Such a script often migrates first. */
export const loadsTestData = (text: string, isWithinSeed = false): boolean =>
  isSeedName(text) || (isWithinSeed && !/migrat|push|sync|schema|deploy|upgrade/i.test(withoutFolders(text)));
